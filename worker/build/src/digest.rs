//! Digests of several texts: the keys of the cache.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use sha2::{Digest as _, Sha256};

use crate::BuildError;

/// How many bytes of a file are read at a time.
const PIECE_BYTES: usize = 256 * 1024;

/// A digest that grows. Where one part ends and the next begins makes a difference.
pub(crate) struct Digest(Sha256);

impl Digest {
    /// `kind` keeps digests of different things apart.
    pub(crate) fn new(kind: &str) -> Self {
        Self(Sha256::new()).with("skep-build 1").with(kind)
    }

    pub(crate) fn add(&mut self, part: impl AsRef<[u8]>) {
        self.0.update((part.as_ref().len() as u64).to_le_bytes());
        self.0.update(part.as_ref());
    }

    pub(crate) fn with(mut self, part: impl AsRef<[u8]>) -> Self {
        self.add(part);
        self
    }

    pub(crate) fn with_all<T: AsRef<[u8]>>(mut self, parts: impl ExactSizeIterator<Item = T>) -> Self {
        self.add(parts.len().to_le_bytes());
        parts.for_each(|part| self.add(part));
        self
    }

    pub(crate) fn finish(self) -> String {
        hex::encode(self.0.finalize())
    }
}

/// The digest of a file's content.
pub(crate) fn of_file(path: &Path) -> Result<[u8; 32], BuildError> {
    let failed = || BuildError::file("read", path);
    let mut file = File::open(path).map_err(failed())?;
    let size = file.metadata().map_err(failed())?.len();
    let mut buffer = vec![0; usize::try_from(size + 1).unwrap_or(PIECE_BYTES).min(PIECE_BYTES)];
    let mut hasher = Sha256::new();
    loop {
        match file.read(&mut buffer) {
            Ok(0) => return Ok(hasher.finalize().into()),
            Ok(count) => hasher.update(buffer.get(..count).unwrap_or_default()),
            Err(error) if error.kind() == std::io::ErrorKind::Interrupted => {}
            Err(error) => return Err(failed()(error)),
        }
    }
}
