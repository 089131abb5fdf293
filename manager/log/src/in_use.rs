//! Finds out which keys the files of a directory need.

use std::collections::BTreeSet;
use std::io;

use crate::disk::Disk;
use crate::error::Error;
use crate::header::{self, KEY_NUMBER_END};
use crate::segment::path;

/// The numbers of the keys that the directory's files were sealed with, including unfinished files. A file that is renamed meanwhile
/// can be missed, so the caller must prevent that for those that may have an older key.
pub fn keys_in_use(disk: &dyn Disk) -> Result<BTreeSet<u8>, Error> {
    let mut found = BTreeSet::new();
    for name in disk.list().map_err(Error::io("listing", disk.describe()))? {
        let file = match disk.open(&name) {
            // The file was removed or renamed in the meantime.
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            opened => opened.map_err(Error::io("opening", path(disk, &name)))?,
        };
        let mut bytes = [0; KEY_NUMBER_END];
        match file.read_at(&mut bytes, 0) {
            // A file without a complete header holds no data.
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => continue,
            read => read.map_err(Error::io("reading", path(disk, &name)))?,
        }
        found.extend(header::key_number(&bytes));
    }
    Ok(found)
}
