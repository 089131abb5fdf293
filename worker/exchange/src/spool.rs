//! A layer that is not complete yet: its pieces in a file, which survives a restart.

use std::fs::{self, File};
use std::io::{self, Read};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use parking_lot::Mutex;

use crate::piece_list::PieceList;
use crate::piece_set::PieceSet;

/// How long a file to which nothing was added is kept for another attempt.
const KEPT: Duration = Duration::from_secs(3600);

/// An unfinished layer on the disk.
#[derive(Debug)]
pub(crate) struct Spool {
    list: PieceList,
    path: PathBuf,
    file: File,
    have: Mutex<PieceSet>,
}

impl Spool {
    /// Opens the file of a layer in `dir`; `name` is the digits of its digest. Pieces from an earlier attempt
    /// are kept if they are intact.
    pub(crate) fn open(dir: &Path, name: &str, list: PieceList) -> io::Result<Self> {
        fs::create_dir_all(dir)?;
        let path = dir.join(name);
        let file = File::options().read(true).write(true).create(true).truncate(false).open(&path)?;
        let have = Mutex::new(PieceSet::none(list.count()));
        let spool = Self { list, path, file, have };
        let length = spool.file.metadata()?.len();
        for index in 0..spool.list.count() {
            let is_written = spool.list.range(index).is_some_and(|range| range.end <= length);
            if is_written && spool.list.fits(index, &spool.bytes(index)?) {
                spool.have.lock().insert(index);
            }
        }
        Ok(spool)
    }

    pub(crate) fn list(&self) -> &PieceList {
        &self.list
    }

    /// The pieces that are there.
    pub(crate) fn have(&self) -> PieceSet {
        self.have.lock().clone()
    }

    /// Adds a piece. Returns false if its bytes are not the right ones.
    pub(crate) fn add(&self, index: usize, bytes: &[u8]) -> io::Result<bool> {
        let Some(range) = self.list.range(index).filter(|_| self.list.fits(index, bytes)) else {
            return Ok(false);
        };
        self.file.write_all_at(bytes, range.start)?;
        self.have.lock().insert(index);
        Ok(true)
    }

    /// A piece, if it is there.
    pub(crate) fn piece(&self, index: usize) -> io::Result<Option<Vec<u8>>> {
        let is_there = self.have.lock().contains(index);
        is_there.then(|| self.bytes(index)).transpose()
    }

    /// Deletes the file. Pieces can still be read until this is dropped.
    pub(crate) fn remove(&self) {
        // If this fails, the file is removed later as an abandoned one.
        let _ = fs::remove_file(&self.path);
    }

    fn bytes(&self, index: usize) -> io::Result<Vec<u8>> {
        let range = self.list.range(index).unwrap_or_default();
        let mut bytes = vec![0; usize::try_from(range.end - range.start).unwrap_or_default()];
        self.file.read_exact_at(&mut bytes, range.start)?;
        Ok(bytes)
    }
}

/// Reads a complete layer from its beginning.
pub(crate) struct SpoolReader {
    spool: Arc<Spool>,
    at: u64,
}

impl SpoolReader {
    pub(crate) fn new(spool: Arc<Spool>) -> Self {
        Self { spool, at: 0 }
    }
}

impl Read for SpoolReader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let left = usize::try_from(self.spool.list.size() - self.at).unwrap_or(usize::MAX);
        let wanted = buffer.len().min(left);
        let count = self.spool.file.read_at(buffer.get_mut(..wanted).unwrap_or_default(), self.at)?;
        self.at += count as u64;
        Ok(count)
    }
}

/// Deletes files in `dir` that nobody has added to for an hour, except those that `is_used` names.
pub(crate) fn sweep(dir: &Path, is_used: impl Fn(&str) -> bool) {
    let Ok(entries) = fs::read_dir(dir) else { return };
    for entry in entries.flatten() {
        let age = entry
            .metadata()
            .and_then(|found| found.modified())
            .map(|at| SystemTime::now().duration_since(at));
        let is_old = age.is_ok_and(|age| age.is_ok_and(|age| age > KEPT));
        if is_old && !entry.file_name().to_str().is_some_and(&is_used) {
            // What cannot be removed now is tried again next time.
            let _ = fs::remove_file(entry.path());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::piece_list::listed;

    #[test]
    fn pieces_survive_a_restart_unless_they_were_damaged() {
        let dir = tempfile::tempdir().unwrap();
        let bytes: Vec<u8> = (0..900_000_u32).map(|number| (number / 7) as u8).collect();
        let list = listed(&bytes);
        let part = |index: usize| {
            let range = list.range(index).unwrap();
            &bytes[range.start as usize..range.end as usize]
        };
        let spool = Spool::open(dir.path(), "a", list.clone()).unwrap();
        assert!(!spool.add(1, part(2)).unwrap(), "wrong bytes");
        for index in [3, 1, 2] {
            assert!(spool.add(index, part(index)).unwrap());
        }
        assert_eq!(spool.piece(0).unwrap(), None);
        drop(spool);
        let file = File::options().write(true).open(dir.path().join("a")).unwrap();
        file.write_all_at(b"xx", list.range(2).unwrap().start + 5).unwrap();
        let spool = Spool::open(dir.path(), "a", list.clone()).unwrap();
        assert_eq!(spool.have().iter().collect::<Vec<_>>(), [1, 3]);
        assert_eq!(spool.piece(3).unwrap().as_deref(), Some(part(3)));

        file.set_modified(SystemTime::now() - 2 * KEPT).unwrap();
        sweep(dir.path(), |name| name == "a");
        assert!(dir.path().join("a").exists());
        sweep(dir.path(), |_| false);
        assert!(!dir.path().join("a").exists());
    }
}
