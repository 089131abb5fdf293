//! Remembers the digests of files, so that each is read once.

use std::collections::BTreeMap;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::sync::Arc;

use parking_lot::Mutex;

use crate::{BuildError, digest};

/// Digests by path. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct FileDigests(Arc<Mutex<BTreeMap<Vec<u8>, [u8; 32]>>>);

impl FileDigests {
    pub(crate) fn of(&self, path: &Path) -> Result<[u8; 32], BuildError> {
        let key = key(path);
        if let Some(digest) = self.0.lock().get(&key) {
            return Ok(*digest);
        }
        let digest = digest::of_file(path)?;
        self.0.lock().insert(key, digest);
        Ok(digest)
    }

    /// Takes the digests away from all clones. A thread of a cancelled build may still add that of a file which is about to change.
    #[must_use]
    pub fn unshared(&self) -> Self {
        Self(Arc::new(Mutex::new(std::mem::take(&mut self.0.lock()))))
    }

    /// Forgets a file, or all that is below a directory, because it is replaced.
    pub fn forget(&self, path: &Path) {
        let start = key(path);
        let mut end = start.clone();
        end.pop();
        end.push(b'/' + 1);
        self.0.lock().extract_if(start..end, |_, _| true).for_each(drop);
    }
}

/// Each part followed by a slash, however the path is spelled. Bytes are much quicker to compare than paths.
fn key(path: &Path) -> Vec<u8> {
    let mut key = Vec::with_capacity(path.as_os_str().len() + 2);
    for part in path {
        key.extend(part.as_bytes());
        key.push(b'/');
    }
    key
}
