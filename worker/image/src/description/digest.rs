//! SHA-256 digests, written as `sha256:` and 64 hexadecimal digits.

use std::io::{self, Read, Write};

use sha2::{Digest, Sha256};
use skep_model::is_sha256_hex;

use crate::Error;

const PREFIX: &str = "sha256:";

/// The digest of these bytes.
pub(crate) fn of(bytes: &[u8]) -> String {
    text(&Sha256::digest(bytes))
}

/// The digits of a digest from an archive.
///
/// # Errors
/// When it is not a SHA-256 digest. The digits are used as a file name, so nothing else is accepted.
pub(crate) fn digits(digest: &str) -> Result<&str, Error> {
    let wrong = || Error::Archive(format!("'{digest}' is not a digest of the form sha256:<64 digits>"));
    digest.strip_prefix(PREFIX).filter(|digits| is_sha256_hex(digits)).ok_or_else(wrong)
}

fn text(digest: &[u8]) -> String {
    let digits = hex::encode(digest);
    format!("{PREFIX}{digits}")
}

/// Counts and hashes the bytes that are read or written through it.
pub(crate) struct Hashing<T> {
    source: T,
    hasher: Sha256,
    bytes: u64,
}

impl<T> Hashing<T> {
    pub(crate) fn new(source: T) -> Self {
        Self { source, hasher: Sha256::new(), bytes: 0 }
    }

    /// The digest and number of all bytes so far.
    pub(crate) fn outcome(self) -> (String, u64) {
        (text(&self.hasher.finalize()), self.bytes)
    }
}

impl<R: Read> Hashing<R> {
    /// Reads the rest, and returns the digest and number of all bytes.
    pub(crate) fn finish(mut self) -> io::Result<(String, u64)> {
        io::copy(&mut self, &mut io::sink())?;
        Ok(self.outcome())
    }
}

impl<R: Read> Read for Hashing<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.source.read(buffer)?;
        self.hasher.update(buffer.get(..count).unwrap_or_default());
        self.bytes += count as u64;
        Ok(count)
    }
}

impl<W: Write> Write for Hashing<W> {
    fn write(&mut self, buffer: &[u8]) -> io::Result<usize> {
        let count = self.source.write(buffer)?;
        self.hasher.update(buffer.get(..count).unwrap_or_default());
        self.bytes += count as u64;
        Ok(count)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.source.flush()
    }
}
