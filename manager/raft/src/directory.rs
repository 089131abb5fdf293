//! Checks and loads a member's directory.

use std::collections::BTreeMap;
use std::sync::Arc;

use skep_log::{Disk, SegmentedLog};

use crate::error::OpenError;
use crate::log_store::{self, LogStore};
use crate::machine::Machine;
use crate::snapshots::{self, Snapshots};
use crate::spawner::Spawner;
use crate::state_machine::StateMachine;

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

/// Starts the log's writer and restores the state. Also returns what members are known to have acknowledged.
pub(crate) fn load(
    log: SegmentedLog,
    snapshots: Snapshots,
    state: Arc<dyn StateMachine>,
    spawner: Arc<dyn Spawner>,
) -> Result<(LogStore, Machine, BTreeMap<u64, u64>), OpenError> {
    let known = log_store::read_witness(&log)?;
    let log = LogStore::start(log, &*spawner)?;
    let machine = Machine::load(state, spawner, snapshots)?;
    check_coverage(&log, &machine)?;
    Ok((log, machine, known))
}

/// Checks that the snapshot covers all entries that were purged from the log.
fn check_coverage(log: &LogStore, machine: &Machine) -> Result<(), OpenError> {
    let (purged, applied) = (log.purged(), machine.applied());
    match purged {
        Some(purged) if applied < Some(purged) => {
            let snapshot = applied.map_or(0, |applied| applied.index());
            Err(OpenError::SnapshotMissing { purged: purged.index(), snapshot })
        }
        _ => Ok(()),
    }
}
