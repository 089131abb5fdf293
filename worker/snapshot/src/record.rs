//! Files that hold one value and its checksum.

use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::path::Path;

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::Result;
use crate::error::ActionContext;
use crate::hash::{Hash, hash};

/// Seeds the checksum, so that a record in another format counts as damaged.
const FORMAT: u64 = 1;
/// More than any message of a transfer.
const START_BYTES: u64 = 5 << 20;

/// Writes a record, without a sync.
pub(crate) fn write(path: &Path, value: &impl Serialize) -> Result<File> {
    let written = encode(value).and_then(|bytes| {
        let mut file = File::create(path)?;
        file.write_all(&bytes).map(|()| file)
    });
    written.doing(|| format!("write {}", path.display()))
}

/// Replaces a record in one step, and returns when it is on disk.
pub(crate) fn replace(path: &Path, value: &impl Serialize) -> Result<()> {
    let replaced = encode(value).and_then(|bytes| skep_files::replace(path, &bytes));
    replaced.doing(|| format!("write {}", path.display()))
}

fn encode(value: &impl Serialize) -> io::Result<Vec<u8>> {
    let mut bytes = postcard::to_stdvec(value).map_err(io::Error::other)?;
    bytes.splice(..0, hash(FORMAT, &bytes));
    Ok(bytes)
}

/// Reads a record; none if it is missing or damaged.
pub(crate) fn read<T: DeserializeOwned>(path: &Path) -> Result<Option<T>> {
    let bytes = match fs::read(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        read => read.doing(|| format!("read {}", path.display()))?,
    };
    let intact = bytes.split_first_chunk().filter(|(sum, rest)| **sum == hash(FORMAT, rest));
    Ok(intact.and_then(|(_, rest)| postcard::from_bytes(rest).ok()))
}

/// Reads the first fields of a record, without checking it.
pub(crate) fn read_start<T: DeserializeOwned>(path: &Path) -> Result<Option<T>> {
    let mut bytes = Vec::new();
    match File::open(path).and_then(|file| file.take(START_BYTES).read_to_end(&mut bytes)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        read => read.doing(|| format!("read {}", path.display()))?,
    };
    Ok(bytes.get(size_of::<Hash>()..).and_then(|value| postcard::from_bytes(value).ok()))
}

/// Removes a record, or a directory with all that is in it.
pub(crate) fn remove(path: &Path) -> Result<()> {
    skep_files::remove(path).doing(|| format!("remove {}", path.display()))
}

/// Creates a directory that only root can enter, with its parents.
pub(crate) fn create_directory(path: &Path) -> Result<()> {
    use std::os::unix::fs::DirBuilderExt;
    let created = fs::DirBuilder::new().recursive(true).mode(0o700).create(path);
    created.doing(|| format!("create {}", path.display()))
}
