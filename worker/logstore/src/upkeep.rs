//! Compresses complete segments, and keeps the store within its limits.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::time::SystemTime;

use flate2::Compression;
use flate2::write::GzEncoder;
use skep_model::ServiceId;

use crate::budget::{fair_share, surplus};
use crate::failures;
use crate::segment::{self, BLOCK_BYTES, COMPRESSED, SegmentFile, if_found, nanoseconds};
use crate::store::LogStore;

/// Where a segment is compressed to, until it is complete.
const UNFINISHED: &str = "compressing";
/// What one call compresses, roughly. Meanwhile the caller keeps no new files.
const COMPRESSED_AT_ONCE: u64 = 32 << 20;
/// Higher levels take much longer, and save little on logs.
const LEVEL: u32 = 2;

impl LogStore {
    /// Compresses some of the segments that have become complete, and applies the limits.
    ///
    /// # Errors
    /// The first failure to read or remove a file. Other services are tidied all the same.
    pub fn tidy(&self) -> io::Result<()> {
        let mut usage = self.usage.lock();
        let (mut allowance, mut first) = (COMPRESSED_AT_ONCE, Ok(()));
        let changed = std::mem::take(&mut *self.changed.lock());
        for service in changed {
            if let Err(error) = self.compress(service, &mut allowance) {
                tracing::debug!(%service, %error, "cannot compress a kept log; it stays as it is");
            }
            first = first.and(self.trim(service, u64::MAX, &mut usage));
        }
        first.and(self.share_out(self.limits().bytes, &mut usage))
    }

    /// The same for all services, also those that have only grown older, or that an earlier daemon has left.
    ///
    /// # Errors
    /// As for [`Self::tidy`].
    pub fn tidy_all(&self) -> io::Result<()> {
        self.services()?.into_iter().for_each(|service| self.release(service));
        self.tidy()
    }

    /// Removes kept logs until they take at most `bytes`, those of the largest services first. It needs no free space.
    ///
    /// # Errors
    /// If a file cannot be read or removed.
    pub fn shrink_to(&self, bytes: u64) -> io::Result<()> {
        let mut usage = self.usage.lock();
        for service in self.services()? {
            self.trim(service, u64::MAX, &mut usage)?;
        }
        self.share_out(bytes, &mut usage)
    }

    /// The number of services with kept logs, and the bytes that those take, as of the last tidying. It blocks during one.
    pub fn usage(&self) -> (usize, u64) {
        let usage = self.usage.lock();
        (usage.values().filter(|bytes| **bytes > 0).count(), usage.values().sum())
    }

    fn share_out(&self, budget: u64, usage: &mut BTreeMap<ServiceId, u64>) -> io::Result<()> {
        let share = fair_share(usage.values().copied(), budget);
        let over: Vec<_> = usage.iter().filter(|(_, bytes)| **bytes > share).map(|(id, _)| *id).collect();
        over.into_iter().try_for_each(|service| self.trim(service, share, usage))
    }

    /// Removes what is beyond the limits, and measures the rest.
    fn trim(&self, service: ServiceId, bytes: u64, usage: &mut BTreeMap<ServiceId, u64>) -> io::Result<()> {
        let _names = self.names.lock();
        let directory = self.directory(service);
        let oldest_ns = SystemTime::now().checked_sub(self.limits().age).map_or(0, nanoseconds);
        let (mut files, series) = (segment::stored(&directory)?, failures::expire(&directory, oldest_ns));
        for file in surplus(&mut files, &series, oldest_ns, bytes) {
            if_found(fs::remove_file(file.path(&directory)))?;
        }
        if files.is_empty() && series.is_empty() {
            usage.remove(&service);
            return skep_files::remove(&directory);
        }
        usage.insert(service, files.iter().map(SegmentFile::disk_bytes).sum());
        Ok(())
    }

    fn compress(&self, service: ServiceId, allowance: &mut u64) -> io::Result<()> {
        let directory = self.directory(service);
        let unfinished = directory.join(UNFINISHED);
        let mut files = segment::stored(&directory)?;
        files.retain(|file| !file.is_compressed && !file.is_shared && file.bytes > BLOCK_BYTES);
        for file in files {
            if *allowance == 0 {
                self.release(service);
                break;
            }
            *allowance = allowance.saturating_sub(file.bytes);
            let plain = file.path(&directory);
            if let Err(error) = write_compressed(&plain, &unfinished) {
                if_found(fs::remove_file(&unfinished))?;
                return Err(error);
            }
            let _names = self.names.lock();
            skep_files::rename_synced(&unfinished, &file.segment.path(&directory, COMPRESSED))?;
            fs::remove_file(plain)?;
        }
        // A crash may have left it.
        if_found(fs::remove_file(&unfinished)).map(drop)
    }
}

/// The new file keeps the time of the last line.
fn write_compressed(from: &Path, to: &Path) -> io::Result<()> {
    let mut plain = io::BufReader::with_capacity(128 << 10, File::open(from)?);
    let mut encoder = GzEncoder::new(File::create(to)?, Compression::new(LEVEL));
    io::copy(&mut plain, &mut encoder)?;
    let compressed = encoder.finish()?;
    compressed.set_modified(plain.get_ref().metadata()?.modified()?)?;
    compressed.sync_all()
}
