//! The directory with the kept logs of all services.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use rustix::fs::{AtFlags, CWD, linkat};
use rustix::io::Errno;
use serde::{Deserialize, Serialize};
use skep_model::{ServiceId, TaskId};

use crate::failures::{self, FailureSeries, TaskFailure};
use crate::segment::{self, PLAIN, Segment, SegmentFile, if_found};
use crate::upkeep::Usage;

/// The file with a service's name.
const NAME: &str = "name";

/// How much a node keeps. If either is zero, it keeps nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogLimits {
    /// How long a segment is kept after its last line.
    pub age: Duration,
    /// Disk space for all services together.
    pub bytes: u64,
}

impl Default for LogLimits {
    fn default() -> Self {
        Self { age: Duration::from_secs(7 * 24 * 3600), bytes: 1 << 30 }
    }
}

/// The log of a task that has a container on this node.
#[derive(Clone, Debug)]
pub struct ContainerLog {
    pub service: ServiceId,
    pub service_name: String,
    pub task: TaskId,
    /// 0 for a global service.
    pub slot: u32,
    /// The file that the keeper writes to.
    pub path: PathBuf,
    pub has_ended: bool,
}

/// A service of which logs are kept.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct KeptService {
    #[serde(rename = "ID")]
    pub id: String,
    pub name: String,
    /// When the node first kept a log of it, in nanoseconds since 1970.
    pub since_ns: u64,
    /// Oldest first.
    pub failures: Vec<FailureSeries>,
}

/// The kept logs of a node. All methods that return a `Result` block.
#[derive(Debug)]
pub struct LogStore {
    root: PathBuf,
    limits: Mutex<LogLimits>,
    /// Held while names in the directories change, or are listed for a reader.
    pub(crate) names: Mutex<()>,
    /// Counts the segments that were added, so that followers list a directory only when it has new ones.
    added: AtomicU64,
    /// Services that may have new complete segments.
    pub(crate) changed: Mutex<BTreeSet<ServiceId>>,
    /// The disk usage of each service when it was last tidied. Held while segments are compressed or removed.
    pub(crate) usage: Mutex<BTreeMap<ServiceId, Usage>>,
}

impl LogStore {
    /// The directory is created when it is first needed.
    pub fn new(root: PathBuf, limits: LogLimits) -> Self {
        let (names, added, changed, usage) = Default::default();
        Self { root, limits: Mutex::new(limits), names, added, changed, usage }
    }

    pub fn root(&self) -> &Path {
        &self.root
    }

    pub fn limits(&self) -> LogLimits {
        *self.limits.lock()
    }

    /// They apply from the next [`Self::tidy_all`] on.
    pub fn set_limits(&self, limits: LogLimits) {
        *self.limits.lock() = limits;
    }

    /// Makes sure that the files which this log has now outlive its rotation and its container. Returns whether one was new.
    /// If none is, this costs one system call.
    ///
    /// # Errors
    /// If the disk is full, or the store is on another file system.
    pub fn keep(&self, log: &ContainerLog) -> io::Result<bool> {
        let current = if_found(fs::metadata(&log.path))?;
        if self.is_off() || current.is_some_and(|current| current.nlink() > 1) {
            return Ok(false);
        }
        let _names = self.names.lock();
        let mut new = Vec::new();
        for found in segment::of_container(&log.path) {
            let (key, file) = found?;
            if file.metadata()?.nlink() == 1 {
                new.push((Segment { task: log.task, slot: log.slot, key }, file));
            }
        }
        if new.is_empty() {
            return Ok(false);
        }
        let directory = self.create(log)?;
        self.added.fetch_add(1, Ordering::SeqCst);
        self.release(log.service);
        // The current file comes last, so that its link says that all are kept.
        new.iter().rev().try_for_each(|(segment, file)| link(file, &segment.path(&directory, PLAIN)))?;
        Ok(true)
    }

    /// Notes that a container of this service has given up its files.
    pub fn release(&self, service: ServiceId) {
        self.changed.lock().insert(service);
    }

    /// Adds a failure to its series, or begins one.
    ///
    /// # Errors
    /// If the disk is full.
    pub fn note_failure(&self, log: &ContainerLog, failure: TaskFailure) -> io::Result<()> {
        if self.is_off() {
            return Ok(());
        }
        let _names = self.names.lock();
        failures::note(&self.create(log)?, log, failure)
    }

    /// The service with this id, or those that had this name.
    ///
    /// # Errors
    /// If the directory cannot be read.
    pub fn find(&self, reference: &str) -> io::Result<Vec<KeptService>> {
        let describe = |id: ServiceId| {
            let (directory, id) = (self.directory(id), id.to_string());
            let name = fs::read_to_string(directory.join(NAME)).ok()?;
            let since_ns = segment::nanoseconds(fs::metadata(directory.join(NAME)).ok()?.modified().ok()?);
            (id == reference || name == reference).then(|| KeptService {
                id,
                name,
                since_ns,
                failures: failures::read(&directory),
            })
        };
        Ok(self.services()?.into_iter().filter_map(describe).collect())
    }

    pub(crate) fn services(&self) -> io::Result<Vec<ServiceId>> {
        let mut services = Vec::new();
        for entry in if_found(fs::read_dir(&self.root))?.into_iter().flatten() {
            services.extend(entry?.file_name().to_str().and_then(|name| name.parse::<ServiceId>().ok()));
        }
        Ok(services)
    }

    pub(crate) fn directory(&self, service: ServiceId) -> PathBuf {
        self.root.join(service.to_string())
    }

    /// All segments of a service, unless none was added since the call that set `seen`.
    pub(crate) fn new_segments(
        &self,
        service: ServiceId,
        seen: &mut Option<u64>,
    ) -> io::Result<Vec<SegmentFile>> {
        let _names = self.names.lock();
        let added = self.added.load(Ordering::SeqCst);
        if seen.replace(added) == Some(added) {
            return Ok(Vec::new());
        }
        segment::stored(&self.directory(service))
    }

    fn is_off(&self) -> bool {
        let limits = self.limits();
        limits.bytes == 0 || limits.age.is_zero()
    }

    fn create(&self, log: &ContainerLog) -> io::Result<PathBuf> {
        let directory = self.directory(log.service);
        fs::DirBuilder::new().recursive(true).mode(0o700).create(&directory)?;
        // A full disk often has room for links, though not for this file.
        if !directory.join(NAME).exists()
            && let Err(error) = skep_files::replace(&directory.join(NAME), log.service_name.as_bytes())
        {
            tracing::debug!(service = log.service_name, %error, "cannot note the name of a kept log");
        }
        Ok(directory)
    }
}

/// The keeper may rename the file at any time, so it is linked through its descriptor.
fn link(file: &File, path: &Path) -> io::Result<()> {
    let descriptor = format!("/proc/self/fd/{}", file.as_raw_fd());
    match linkat(CWD, descriptor, CWD, path, AtFlags::SYMLINK_FOLLOW) {
        // Rotation has removed the file meanwhile, or it came twice.
        Ok(()) | Err(Errno::NOENT | Errno::EXIST) => Ok(()),
        Err(error) => Err(error.into()),
    }
}
