//! Measures a tree.

use std::collections::BTreeSet;
use std::path::Path;

use rustix::fs::{AtFlags, CWD, statat};

use crate::{Cursor, Walk, WalkEvent};

/// The size of the files below a directory, in bytes. A file with several names counts once, and what cannot be read
/// does not count.
pub fn size_bytes(directory: &Path) -> u64 {
    // With the dot, the directory itself may be a link.
    let Ok(mut walk) = Cursor::open(CWD, directory.join(".")).and_then(Walk::new) else { return 0 };
    let (mut bytes, mut counted) = (0_u64, BTreeSet::new());
    while let Some(step) = walk.step().transpose() {
        if let Ok(WalkEvent::File(name)) = step
            && let Ok(found) = statat(walk.here(), &name, AtFlags::SYMLINK_NOFOLLOW)
            && (found.st_nlink < 2 || counted.insert((found.st_dev, found.st_ino)))
        {
            bytes = bytes.saturating_add(found.st_size.unsigned_abs());
        }
    }
    bytes
}
