//! A file of records in which new ones replace the oldest.
//!
//! The first place holds the number of the place that is written next, little-endian. Nothing is synced: a power cut
//! may cost the last records, and their checksums show which.

use std::fs::{self, File};
use std::io::{self, BufReader, ErrorKind, Read};
use std::os::unix::fs::FileExt;
use std::path::PathBuf;

use crate::record::{RECORD_BYTES, UsageSample};

#[derive(Debug)]
pub(crate) struct Ring {
    pub(crate) path: PathBuf,
    /// Number of records that it holds.
    pub(crate) capacity: usize,
}

impl Ring {
    pub(crate) fn append(&self, mut records: &[UsageSample]) -> io::Result<()> {
        let file =
            fs::OpenOptions::new().read(true).write(true).create(true).truncate(false).open(&self.path)?;
        let mut header = [0; 4];
        ignore_end(file.read_exact_at(&mut header, 0))?;
        let mut next = u32::from_le_bytes(header) as usize % self.capacity;
        while !records.is_empty() {
            let (fitting, rest) = records.split_at(records.len().min(self.capacity - next));
            let mut bytes = Vec::with_capacity(fitting.len() * RECORD_BYTES);
            fitting.iter().for_each(|record| record.encode(&mut bytes));
            file.write_all_at(&bytes, ((next + 1) * RECORD_BYTES) as u64)?;
            (next, records) = ((next + fitting.len()) % self.capacity, rest);
        }
        file.write_all_at(&(next as u32).to_le_bytes(), 0)
    }

    /// Visits all undamaged records, in no order.
    pub(crate) fn each(&self, mut visit: impl FnMut(UsageSample)) -> io::Result<()> {
        let mut file = match File::open(&self.path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
            opened => BufReader::with_capacity(1024 * RECORD_BYTES, opened?),
        };
        file.seek_relative(RECORD_BYTES as i64)?;
        let mut bytes = [0; RECORD_BYTES];
        ignore_end((0..self.capacity).try_for_each(|_| {
            file.read_exact(&mut bytes)?;
            UsageSample::decode(&bytes).into_iter().for_each(&mut visit);
            Ok(())
        }))
    }
}

/// The file is shorter until it has been filled once.
fn ignore_end(read: io::Result<()>) -> io::Result<()> {
    read.or_else(|error| if error.kind() == ErrorKind::UnexpectedEof { Ok(()) } else { Err(error) })
}
