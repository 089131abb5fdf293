//! A temporary copy of an archive on disk, so that its parts can be read in any order.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufReader, Read};
use std::os::unix::fs::FileExt;
use std::path::Path;

use serde::de::DeserializeOwned;
use skep_archive::{EntryKind, TarEntry, TarReader};
use skep_model::Budget;
use skep_model::limits::IMAGE_DOCUMENT_BYTES_MAX;

use crate::Error;

/// Entries with longer names or link targets are left out, so that following a link is cheap.
const PATH_BYTES_MAX: usize = 4096;
/// Most links that are followed from one name.
const LINKS_MAX: usize = 10;
const BUFFER_BYTES: usize = 256 * 1024;

/// An uncompressed copy of the archive, and the positions of its parts.
pub(crate) struct Spool {
    file: File,
    parts: BTreeMap<String, SpooledEntry>,
    /// For manifests and configurations, which can name each other any number of times.
    budget: Budget,
}

enum SpooledEntry {
    File(Stored),
    Link(String),
}

/// The position and size of a part.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Stored {
    offset: u64,
    pub(crate) size: u64,
}

impl Spool {
    /// Copies the archive to a new file at `path`, uncompressed.
    ///
    /// # Errors
    /// When it cannot be read or stored, or is not a complete tar archive.
    pub(crate) fn new(archive: impl Read, path: &Path) -> Result<Self, Error> {
        let failed = || Error::file(format!("keep the archive at {}", path.display()));
        let broken = |error: io::Error| Error::Archive(error.to_string());
        let mut plain = skep_compression::open(archive).map_err(broken)?;
        let mut file = File::options().read(true).write(true).create_new(true).open(path).map_err(failed())?;
        copy(&mut plain, &mut file)?;
        let size = file.metadata().map_err(failed())?.len();
        let mut spool = Self { file, parts: BTreeMap::new(), budget: Budget::default() };
        let whole = Stored { offset: 0, size };
        let mut tar_reader = TarReader::new(BufReader::with_capacity(BUFFER_BYTES, spool.reader(whole)));
        let mut parts = BTreeMap::new();
        while let Some(entry) = tar_reader.next_entry().map_err(broken)? {
            let offset = tar_reader.position();
            if let Some((name, part)) = part(&entry, offset) {
                parts.insert(name, part);
            }
        }
        drop(tar_reader);
        spool.parts = parts;
        Ok(spool)
    }

    /// Finds a part by its path.
    pub(crate) fn find(&self, name: &str) -> Option<Stored> {
        let mut name = normal(name);
        for _ in 0..LINKS_MAX {
            match self.parts.get(&name)? {
                SpooledEntry::File(stored) => return Some(*stored),
                SpooledEntry::Link(to) => name.clone_from(to),
            }
        }
        None
    }

    /// Finds a part that must exist.
    pub(crate) fn get(&self, name: &str) -> Result<Stored, Error> {
        self.find(name).ok_or_else(|| Error::Archive(format!("it has no '{name}', which its manifest names")))
    }

    /// Reads a part from its beginning.
    pub(crate) fn reader(&self, place: Stored) -> impl Read + use<'_> {
        Reader { file: &self.file, at: place.offset, left: place.size }
    }

    /// The content of a manifest or configuration.
    pub(crate) fn bytes(&self, name: &str) -> Result<Vec<u8>, Error> {
        let place = self.get(name)?;
        let size = usize::try_from(place.size).unwrap_or(usize::MAX);
        if size > IMAGE_DOCUMENT_BYTES_MAX {
            let limit = IMAGE_DOCUMENT_BYTES_MAX >> 20;
            return Err(Error::Archive(format!("'{name}' is longer than the limit of {limit} MiB")));
        }
        self.spend(1, size)?;
        let mut bytes = Vec::new();
        self.reader(place)
            .read_to_end(&mut bytes)
            .map_err(Error::file(format!("read '{name}' of the archive")))?;
        Ok(bytes)
    }

    /// Draws on the archive's budget.
    pub(crate) fn spend(&self, steps: usize, bytes: usize) -> Result<(), Error> {
        let spent = self.budget.spend(steps, bytes);
        spent.map_err(|over| Error::Archive(format!("its list of images {over}")))
    }
}

/// Parses a JSON file of an archive.
pub(crate) fn json<T: DeserializeOwned>(name: &str, bytes: &[u8]) -> Result<T, Error> {
    serde_json::from_slice(bytes).map_err(|error| Error::Archive(format!("'{name}': {error}")))
}

fn part(entry: &TarEntry, offset: u64) -> Option<(String, SpooledEntry)> {
    if entry.path.len().max(entry.link.len()) > PATH_BYTES_MAX {
        return None;
    }
    let name = normal(str::from_utf8(&entry.path).ok()?);
    let link = || str::from_utf8(&entry.link).ok();
    let part = match entry.kind {
        EntryKind::File if !entry.is_sparse() => SpooledEntry::File(Stored { offset, size: entry.size }),
        EntryKind::HardLink => SpooledEntry::Link(normal(link()?)),
        // Older versions of `docker save` store a link for a layer that two images share.
        EntryKind::Symlink => {
            let dir = name.rsplit_once('/').map_or("", |(dir, _)| dir);
            SpooledEntry::Link(normal(&format!("{dir}/{}", link()?)))
        }
        _ => return None,
    };
    Some((name, part))
}

/// Removes redundant parts of the path. The result only names an entry of the archive, never a file on this
/// host.
fn normal(path: &str) -> String {
    let mut parts: Vec<&str> = Vec::new();
    for part in path.split('/') {
        match part {
            "" | "." => {}
            ".." => drop(parts.pop()),
            part => parts.push(part),
        }
    }
    parts.join("/")
}

/// Copies the stream, with different errors for a failed source and a failed disk.
fn copy(from: &mut impl Read, to: &mut impl io::Write) -> Result<(), Error> {
    let mut buffer = vec![0; BUFFER_BYTES];
    loop {
        match from.read(&mut buffer) {
            Ok(0) => return Ok(()),
            Ok(count) => to
                .write_all(buffer.get(..count).unwrap_or_default())
                .map_err(Error::file("keep the archive while it is read"))?,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(Error::Archive(error.to_string())),
        }
    }
}

struct Reader<'a> {
    file: &'a File,
    at: u64,
    left: u64,
}

impl Read for Reader<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let wanted = buffer.len().min(usize::try_from(self.left).unwrap_or(usize::MAX));
        let count = self.file.read_at(buffer.get_mut(..wanted).unwrap_or_default(), self.at)?;
        self.at += count as u64;
        self.left -= count as u64;
        Ok(count)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_are_compared_without_what_means_nothing() {
        assert_eq!(normal("./a//b/../c"), "a/c");
        assert_eq!(normal("a/../../b"), "b");
    }
}
