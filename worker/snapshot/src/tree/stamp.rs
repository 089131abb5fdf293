//! Tells without reading a file that it has not changed.
//!
//! A file is unchanged if its inode and ctime are the same as when it was read, and that stamp was *settled*: any later
//! write had to change it. Three kinds of write do not:
//!
//! - One in the same tick of the kernel's clock as the previous one. So the ctime must be older than the tick.
//! - One that is under way, because the kernel sets the ctime before it copies the data. So while programs run, the
//!   ctime must be older than [`WRITE_TIME`].
//! - One through `mmap` to a page that is dirty already. Writeback protects the page again, so a file is synced after its
//!   stamp is noted and before it is read. On tmpfs, which has no writeback, no stamp is ever settled.

use std::io;
use std::os::fd::AsFd;
use std::time::Duration;

use nix::sys::statfs::{TMPFS_MAGIC, fstatfs};
use nix::time::ClockId;
use rustix::fs::{AtFlags, Stat, StatxFlags, statx};
use serde::{Deserialize, Serialize};
use twox_hash::XxHash3_128;

/// How long a single write may take. For a longer one, the search for the file's holes waits: it takes the inode's lock.
const WRITE_TIME: Duration = Duration::from_secs(1);
/// `STATX_MNT_ID_UNIQUE`: since Linux 6.8, a mount id that is never used again.
const UNIQUE_MOUNT_ID: StatxFlags = StatxFlags::from_bits_retain(0x4000);

/// Whether programs may write to a source during a pass.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Writers {
    Live,
    /// They are frozen, or there are none.
    Still,
}

/// Which file of a source a node is, and in which version.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Stamp {
    /// Stands for the tree, its device and its [`mount_epoch`].
    origin: u64,
    inode: u64,
    changed_s: i64,
    changed_ns: u32,
}

impl Stamp {
    /// The same for all versions of a file.
    pub(crate) fn file(&self) -> (u64, u64) {
        (self.origin, self.inode)
    }

    pub(crate) fn is_of_file(&self, stat: &Stat) -> bool {
        self.inode == stat.st_ino
    }

    pub(crate) fn is_of_version(&self, stat: &Stat) -> bool {
        (self.changed_s, self.changed_ns) == changed(stat)
    }
}

/// Makes the stamps of one tree.
#[derive(Debug)]
pub(super) struct Stamper {
    origin: u64,
    /// A ctime before this is settled.
    horizon: Option<(i64, u32)>,
}

impl Stamper {
    pub(super) fn new(root: impl AsFd, name: &str, writers: Writers) -> io::Result<Self> {
        let tick = Duration::from(ClockId::CLOCK_REALTIME_COARSE.now()?);
        let horizon = if writers == Writers::Live { tick.saturating_sub(WRITE_TIME) } else { tick };
        let has_writeback = fstatfs(&root)?.filesystem_type() != TMPFS_MAGIC;
        Ok(Self {
            origin: XxHash3_128::oneshot_with_seed(mount_epoch(root)?, name.as_bytes()) as u64,
            horizon: has_writeback.then(|| (horizon.as_secs().cast_signed(), horizon.subsec_nanos())),
        })
    }

    pub(super) fn stamp(&self, stat: &Stat) -> Stamp {
        let (changed_s, changed_ns) = changed(stat);
        Stamp { origin: self.origin ^ stat.st_dev, inode: stat.st_ino, changed_s, changed_ns }
    }

    pub(super) fn is_settled(&self, stamp: &Stamp) -> bool {
        // Some file systems store only whole seconds.
        let seconds = stamp.changed_s.saturating_add(i64::from(stamp.changed_ns == 0));
        self.horizon.is_some_and(|horizon| (seconds, stamp.changed_ns) < horizon)
    }
}

/// A number that changes when the host restarts or the file system is mounted again: unsynced writes may be lost then.
pub(crate) fn mount_epoch(directory: impl AsFd) -> io::Result<u64> {
    let boot = std::fs::read("/proc/sys/kernel/random/boot_id")?;
    let found = statx(directory, c"", AtFlags::EMPTY_PATH, StatxFlags::MNT_ID | UNIQUE_MOUNT_ID)?;
    Ok(XxHash3_128::oneshot_with_seed(found.stx_mnt_id, &boot) as u64)
}

fn changed(stat: &Stat) -> (i64, u32) {
    (stat.st_ctime, u32::try_from(stat.st_ctime_nsec).unwrap_or_default())
}
