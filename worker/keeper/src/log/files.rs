//! Names of a log's files: `path` is the current one, `path.1` the one before, and so on.
//!
//! Each file also has a serial number, by which a reader sees that files were deleted before it came to them.

use std::ffi::OsString;
use std::fs::File;
use std::path::{Path, PathBuf};

use rustix::fs::{XattrFlags, fgetxattr, fsetxattr};

/// The extended attribute with the serial number.
const SERIAL: &str = "trusted.skep.serial";

/// The file `number` steps back; 0 is the current one.
#[must_use]
pub fn numbered(path: &Path, number: u32) -> PathBuf {
    if number == 0 {
        return path.to_owned();
    }
    let mut name = OsString::from(path);
    name.push(format!(".{number}"));
    name.into()
}

/// The files that exist, oldest first.
pub(super) fn existing(path: &Path) -> Vec<PathBuf> {
    let mut list: Vec<PathBuf> =
        (0..).map(|number| numbered(path, number)).take_while(|file| file.exists()).collect();
    list.reverse();
    list
}

/// A file's serial number. It is 0 for the first file, and for those of earlier versions.
#[must_use]
pub fn serial(file: &File) -> u64 {
    let mut bytes = [0; 8];
    fgetxattr(file, SERIAL, &mut bytes).map_or(0, |_| u64::from_le_bytes(bytes))
}

/// Gives a new file its serial number. If that fails, only a gap may go unnoticed.
pub(super) fn set_serial(file: &File, serial: u64) {
    let _ = fsetxattr(file, SERIAL, &serial.to_le_bytes(), XattrFlags::empty());
}
