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
/// What a service's directory and the file with its name take.
pub(crate) const DIRECTORY_BYTES: u64 = 2 * BLOCK_BYTES;

/// What the complete segments of one service take on disk, with their directory.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Usage {
    bytes: u64,
    /// The time of their last line.
    written_ns: u64,
}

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
        (usage.len(), usage.values().map(|used| used.bytes).sum())
    }

    fn share_out(&self, budget: u64, usage: &mut BTreeMap<ServiceId, Usage>) -> io::Result<()> {
        // With too many services, no share would hold a segment. Those that have been silent for longest make room.
        let room = usize::try_from(budget / (DIRECTORY_BYTES + BLOCK_BYTES)).unwrap_or(usize::MAX);
        if let Some(excess @ 1..) = usage.len().checked_sub(room) {
            let mut silent: Vec<_> = usage.iter().map(|(id, used)| (used.written_ns, *id)).collect();
            silent.sort_unstable();
            silent.into_iter().take(excess).try_for_each(|(_, service)| self.trim(service, 0, usage))?;
        }
        let share = fair_share(usage.values().map(|used| used.bytes), budget);
        let over: Vec<_> = usage.iter().filter(|(_, used)| used.bytes > share).map(|(id, _)| *id).collect();
        over.into_iter().try_for_each(|service| self.trim(service, share, usage))
    }

    /// Removes what is beyond the limits, and measures the rest.
    fn trim(&self, service: ServiceId, bytes: u64, usage: &mut BTreeMap<ServiceId, Usage>) -> io::Result<()> {
        let _names = self.names.lock();
        let directory = self.directory(service);
        let oldest_ns = SystemTime::now().checked_sub(self.limits().age).map_or(0, nanoseconds);
        let (mut files, series) = (segment::stored(&directory)?, failures::expire(&directory, oldest_ns));
        for file in surplus(&mut files, &series, oldest_ns, bytes.saturating_sub(DIRECTORY_BYTES)) {
            if_found(fs::remove_file(file.path(&directory)))?;
        }
        let complete = files.iter().filter(|file| !file.is_shared);
        let bytes = DIRECTORY_BYTES + complete.clone().map(SegmentFile::disk_bytes).sum::<u64>();
        match complete.map(|file| file.written_ns).max() {
            Some(written_ns) => usage.insert(service, Usage { bytes, written_ns }),
            None => usage.remove(&service),
        };
        if files.is_empty() && series.is_empty() { skep_files::remove(&directory) } else { Ok(()) }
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
