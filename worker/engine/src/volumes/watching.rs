//! Notices the first write to a slot's anonymous volume or to a path of the host, which makes it a named volume.
//!
//! A file counts as written if its ctime is later than the filling from the image. The kernel's clock for files lags, so
//! that misses a write just after the start. But the image's files keep their old mtime, so a recent one counts too.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use nix::time::ClockId;
use rustix::fs::{AtFlags, CWD, FileType, Stat, fstat, stat, statat};
use rustix::io::Errno;
use skep_files::{Cursor, Walk, WalkEvent};
use skep_model::{SlotPath, directory_volume};

use super::age::{FileAge, file_age, is_modified};
use super::data_ids::write_id;
use super::disks::is_on_disk;
use super::store::VolumeStore;
use super::stored_mount::StoredMount;
use super::volume::bind_options;
use super::{ANONYMOUS, InitialContent, Owner, Volume, Volumes, data_of};
use crate::error::EngineError;

const PERIOD: Duration = Duration::from_secs(1);
/// How long the daemon's start waits for the first look.
const FIRST_LOOK: Duration = Duration::from_secs(10);
/// The most that the times of files lag behind the clock.
pub(super) const TICK_NS: u64 = 10_000_000;
/// The watcher rests this many times as long as it works.
const REST: u32 = 100;

/// A path of the host with more files counts as written. The end of each of its tasks would otherwise wait for a long search.
const FILES_SEARCHED: usize = 100_000;

/// When each volume or directory is looked at again.
type NextChecks = BTreeMap<String, Instant>;

impl VolumeStore {
    /// Gives a volume to a slot, unless one has it.
    pub(crate) fn claim(&self, name: &str, owner: Owner, mut filled: InitialContent) {
        self.locks.with(name, || {
            let Some(old) = self.get(name).filter(|old| old.owner.is_none() && old.options.is_empty()) else {
                return;
            };
            if data_of(self.root(), name).read_dir().is_ok_and(|mut entries| entries.next().is_none()) {
                filled.filled_ns = 0;
            }
            let id = self.known_or_new(old.id);
            // On a full disk, the next use tries again.
            let id = write_id(&self.root().join(name), id).map_or(old.id, |()| id);
            let unwritten = old.is_anonymous().then_some(filled);
            self.update(Volume { id, owner: Some(owner), unwritten, ..old });
        });
    }

    /// Watches a directory for a container that was made at this time. If it is to be saved, older files count too.
    pub(crate) fn watch_directory(&self, path: &str, made_ns: u64, is_saved: bool) {
        let name = directory_volume(path);
        if self.get(&name).is_some() {
            self.locks.with(&name, || self.identify(&name));
        } else if is_on_disk(Path::new(path), self.root()) {
            let since_ns = if is_saved && Path::new(path).is_dir() { 0 } else { made_ns };
            self.change_notes(|notes| {
                let times = notes.directories.entry(path.to_owned()).or_insert((since_ns, made_ns));
                *times = (times.0.min(since_ns), times.1.max(made_ns));
            });
            self.publish();
        }
    }

    /// The volume of a slot as it is now: a written one if there is any, and the newest of several.
    pub(crate) fn owned_by(&self, owner: &Owner) -> Option<Volume> {
        let is_own = |volume: &&Volume| volume.owner.as_ref() == Some(owner);
        let names: Vec<String> =
            self.lock().values().filter(is_own).map(|volume| volume.name.clone()).collect();
        names.iter().for_each(|name| self.look(name));
        names
            .iter()
            .filter_map(|name| self.get(name))
            .max_by_key(|volume| (volume.unwritten.is_none(), volume.created_ns))
    }

    fn look(&self, name: &str) {
        self.locks.with(name, || self.look_now(name));
    }

    /// Makes a slot's volume a named one if it was written. The caller has its lock.
    pub(super) fn look_now(&self, name: &str) {
        if let Some(mut volume) = self.get(name)
            && let Some(InitialContent { filled_ns, .. }) = volume.unwritten.take()
            && is_written(
                &data_of(self.root(), name),
                filled_ns,
                volume.created_ns.saturating_sub(TICK_NS),
                usize::MAX,
            )
        {
            volume.labels.remove(ANONYMOUS);
            self.update(volume);
        }
    }
}

impl Volumes {
    /// Makes a named volume the anonymous one of a slot, as if a task had written it.
    ///
    /// # Errors
    /// If it has options or another owner.
    pub async fn give_to(self: &Arc<Self>, name: &str, path: SlotPath) -> Result<(), EngineError> {
        let owner = Owner { service: path.service, slot: path.slot, target: path.target };
        let volumes = Arc::clone(self);
        let name = name.to_owned();
        let given = skep_runtime::spawn_blocking(move || {
            volumes.store.claim(
                &name,
                owner.clone(),
                InitialContent { image_id: String::new(), filled_ns: 0 },
            );
            match volumes.get(&name).and_then(|volume| volume.owner) == Some(owner) {
                true => Ok(()),
                false => {
                    Err(EngineError::State(format!("volume {name} has options, or belongs to another slot")))
                }
            }
        });
        given.await?
    }

    /// Looks at everything once, and goes on in the background. The containers must be known.
    pub(crate) async fn start_watching(self: &Arc<Self>) {
        let (env, volumes) = (&self.store.env, Arc::clone(self));
        let first = skep_runtime::spawn_blocking(move || volumes.look_at_all(&NextChecks::new()));
        let mut due = env.timeout(FIRST_LOOK, first).await.ok().and_then(Result::ok).unwrap_or_default();
        let (weak, has_work) = (Arc::downgrade(self), self.store.has_unwritten.clone());
        let watching = async move {
            loop {
                has_work.until(|has| *has).await;
                tokio::time::sleep(PERIOD).await;
                let Some(volumes) = weak.upgrade() else { return };
                due =
                    skep_runtime::spawn_blocking(move || volumes.look_at_all(&due)).await.unwrap_or_default();
            }
        };
        env.spawn("unwritten volumes", watching).detach();
    }

    /// Each tree gets an equal share of the time, so that a big one does not delay the others. Blocks.
    pub(crate) fn look_at_all(&self, due: &NextChecks) -> NextChecks {
        let name = |volume: &Volume| volume.unwritten.as_ref().map(|_| volume.name.clone());
        let names: Vec<String> = self.store.lock().values().filter_map(name).collect();
        let directories = self.store.notes().directories.clone();
        let rest = REST.saturating_mul(u32::try_from(names.len() + directories.len()).unwrap_or(u32::MAX));
        let worked = || ClockId::CLOCK_THREAD_CPUTIME_ID.now().map(Duration::from).unwrap_or_default();
        let mut next = NextChecks::new();
        for key in names.iter().chain(directories.keys()) {
            let at = due.get(key).copied().filter(|at| *at > Instant::now()).unwrap_or_else(|| {
                let before = worked();
                match directories.get(key) {
                    Some(times) => self.look_at_directory(key, *times),
                    None => self.store.look(key),
                }
                Instant::now() + worked().saturating_sub(before) * rest
            });
            next.insert(key.clone(), at);
        }
        next
    }

    /// Whether a slot's volume or a watched path has been written by now. Blocks.
    pub(crate) fn is_written_now(&self, mount: &StoredMount) -> bool {
        let Some(name) = mount.volume().filter(|_| !mount.read_only) else { return false };
        let watched = self.store.notes().directories.get(&mount.source).copied();
        match watched {
            Some(times) => self.look_at_directory(&mount.source, times),
            None => self.store.look(&name),
        }
        self.is_local_data(&name)
    }

    fn is_local_data(&self, name: &str) -> bool {
        self.get(name).is_some_and(|volume| !volume.is_anonymous() && !volume.is_elsewhere)
    }

    /// The age of the data to which a mount may write. A tree that cannot be read may be new. Blocks.
    pub(crate) fn data_age(&self, mount: &StoredMount, since_ns: u64) -> FileAge {
        let Some(directory) = self.data_directory(mount) else { return FileAge::NoFiles };
        file_age(&directory, since_ns.saturating_sub(TICK_NS)).unwrap_or(FileAge::Unknown)
    }

    /// Blocks. A directory that cannot be searched counts as written.
    pub(crate) fn is_written_since(&self, mount: &StoredMount, since_ns: u64) -> bool {
        let is_modified =
            |directory: PathBuf| is_modified(&directory, since_ns.saturating_sub(TICK_NS)).unwrap_or(true);
        self.is_written_now(mount) && self.data_directory(mount).is_some_and(is_modified)
    }

    fn data_directory(&self, mount: &StoredMount) -> Option<PathBuf> {
        let directory = Path::new(&mount.source).join(&mount.subpath);
        let is_data = !mount.read_only && mount.volume().is_some_and(|name| self.is_local_data(&name));
        (is_data && directory.is_dir()).then_some(directory)
    }

    /// The watch ends with the first write, or with a look after the last container has ended.
    fn look_at_directory(&self, path: &str, times: (u64, u64)) {
        let name = directory_volume(path);
        let is_held = !self.users.holding_volume(&name).is_empty();
        if is_written(Path::new(path), times.0.saturating_sub(TICK_NS), u64::MAX, FILES_SEARCHED) {
            let created_ns = self.store.env.now().as_nanos();
            let volume = Volume { name, options: bind_options(path), created_ns, ..Volume::default() };
            if self.get(&volume.name).is_none()
                && let Err(error) = self.ensure(volume, false)
            {
                tracing::debug!(path, %error, "cannot create the volume of a directory yet");
                return;
            }
        } else if is_held {
            return;
        }
        self.store.change_notes(|notes| notes.directories.retain(|own, now| own != path || *now != times));
        self.store.publish();
    }
}

/// Whether a regular file has a later ctime or mtime than these. A tree that cannot be read, or has more files than the
/// limit, may have one.
fn is_written(directory: &Path, changed_ns: u64, modified_ns: u64, limit: usize) -> bool {
    find_written(directory, changed_ns.into(), modified_ns.into(), limit)
        .unwrap_or_else(|error| !matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory))
}

fn find_written(directory: &Path, changed_ns: i128, modified_ns: i128, mut limit: usize) -> io::Result<bool> {
    let nanos = |seconds: i64, part: u64| i128::from(seconds) * 1_000_000_000 + i128::from(part);
    let is_written_file = |found: &Stat| {
        FileType::from_raw_mode(found.st_mode) == FileType::RegularFile
            && (nanos(found.st_ctime, found.st_ctime_nsec) > changed_ns
                || nanos(found.st_mtime, found.st_mtime_nsec) > modified_ns)
    };
    // A mount may be of a single file.
    if is_written_file(&stat(directory)?) {
        return Ok(true);
    }
    // With the dot, the directory itself may be a link.
    let mut walk = Walk::new(Cursor::open(CWD, directory.join("."))?)?;
    let device = fstat(walk.here())?.st_dev;
    while let Some(step) = walk.step()? {
        match step {
            WalkEvent::File(_) if limit == 0 => return Ok(true),
            WalkEvent::File(name) => {
                limit -= 1;
                let found = match statat(walk.here(), &name, AtFlags::SYMLINK_NOFOLLOW) {
                    Err(Errno::NOENT) => continue,
                    found => found?,
                };
                if is_written_file(&found) {
                    return Ok(true);
                }
            }
            WalkEvent::Entered(_) if fstat(walk.here())?.st_dev != device => walk.skip(),
            WalkEvent::Entered(_) | WalkEvent::Left(_) => {}
        }
    }
    Ok(false)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tree_that_is_too_large_to_search_counts_as_written() {
        let directory = tempfile::tempdir().unwrap();
        for name in ["a", "b"] {
            std::fs::write(directory.path().join(name), "").unwrap();
        }
        assert_eq!(
            [2, 1].map(|limit| is_written(directory.path(), u64::MAX, u64::MAX, limit)),
            [false, true]
        );
    }
}
