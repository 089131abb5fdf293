//! Checks of a member's directory when it is opened.

use skep_log::{Disk, SegmentedLog};

use crate::error::OpenError;
use crate::log_store::LogStore;
use crate::machine::Machine;
use crate::snapshots;

/// The named value that says which member the directory belongs to.
const OWNER: &str = "raft.owner";

/// Checks that the directory belongs to this member. A directory belongs to one member of one cluster
/// forever; the owner is the first thing that is stored in it.
pub(crate) fn check_owner(
    log: &mut SegmentedLog,
    disk: &dyn Disk,
    (id, cluster): (u64, u128),
    begun: bool,
) -> Result<(), OpenError> {
    let expected = format!("member {id} of cluster {cluster:032x}");
    match log.read_meta(OWNER) {
        Some(found) if found == expected.as_bytes() => Ok(()),
        Some(found) => {
            Err(OpenError::OtherOwner { found: String::from_utf8_lossy(found).into_owned(), expected })
        }
        None if log.next() > log.first() || snapshots::exists(disk)? => {
            Err(OpenError::ValuesMissing { directory: disk.describe() })
        }
        None if begun => Err(OpenError::Emptied { expected }),
        None => Ok(log.put_meta(OWNER, expected.as_bytes())?),
    }
}

/// Checks that the snapshot covers all entries that were purged from the log.
pub(crate) fn check_coverage(log: &LogStore, machine: &Machine) -> Result<(), OpenError> {
    let (purged, applied) = (log.purged(), machine.applied());
    match purged {
        Some(purged) if applied < Some(purged) => {
            let snapshot = applied.map_or(0, |applied| applied.index());
            Err(OpenError::SnapshotMissing { purged: purged.index(), snapshot })
        }
        _ => Ok(()),
    }
}
