//! restic's locks: each process writes a file, and then looks for those of others.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::thread;
use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use parking_lot::Mutex;

use super::holder::{LockHolder, LockRecord};
use super::{Files, Folder};
use crate::error::unless_damaged;
use crate::format::Id;
use crate::parallel::no_thread;
use crate::{Error, Progress, Repository, Result};

const REFRESH: Duration = Duration::from_mins(4);
/// Less than the time after which others take a lock for stale, since clocks differ.
const TRUSTED: SignedDuration = SignedDuration::from_mins(22);
/// How long the removal is waited for. A lock that stays is stale at once for this host.
const RELEASE: Duration = Duration::from_secs(3);
/// A server may list a new file only after a moment.
const LISTINGS: usize = 5;
const LISTING_PAUSE: Duration = Duration::from_millis(200);

/// Held until it is dropped. A thread refreshes it.
pub(crate) struct Lock {
    claim: Arc<LockFile>,
    stop: Sender<()>,
    ended: Mutex<Receiver<()>>,
}

struct LockFile {
    repository: Repository,
    holder: LockHolder,
    /// For the thread, which goes on when the call is cancelled.
    progress: Progress,
    /// The files that may exist, to be deleted at the end.
    written: Mutex<Vec<Id>>,
    /// The newest file and its time; none once the lock is lost.
    current: Mutex<Option<(Id, Timestamp)>>,
}

impl Lock {
    pub(crate) fn shared(repository: &Repository, progress: &Progress) -> Result<Self> {
        Self::take(repository, LockHolder::new(false), progress, REFRESH)
    }

    pub(crate) fn exclusive(repository: &Repository, progress: &Progress) -> Result<Self> {
        Self::take(repository, LockHolder::new(true), progress, REFRESH)
    }

    /// A target that is full or read-only can still be read, without a lock.
    pub(crate) fn for_reading(repository: &Repository, progress: &Progress) -> Result<Option<Self>> {
        match Self::shared(repository, progress) {
            Err(Error::Full(_) | Error::Refused(_)) => Ok(None),
            other => other.map(Some),
        }
    }

    /// Fails if others may take the lock for stale by now.
    pub(crate) fn check(&self) -> Result<()> {
        self.claim.current().map(drop)
    }

    /// Also fails if someone has removed the lock.
    pub(crate) fn confirm(&self, files: Files<'_>) -> Result<()> {
        // It may be refreshed during the listing, which then shows the old file or the new one.
        let before = self.claim.current()?;
        let listed = files.ids(Folder::Locks)?;
        let after = self.claim.current()?;
        if before != after || listed.contains(&before) { Ok(()) } else { Err(lost()) }
    }

    fn take(
        repository: &Repository,
        holder: LockHolder,
        progress: &Progress,
        refresh: Duration,
    ) -> Result<Self> {
        let claim = Arc::new(LockFile {
            repository: repository.clone(),
            holder,
            progress: Progress::default(),
            written: Mutex::default(),
            current: Mutex::default(),
        });
        let ((stop, stopped), (end, ended)) = (mpsc::channel(), mpsc::channel());
        let kept = claim.clone();
        let keep = move || {
            while stopped.recv_timeout(refresh) == Err(RecvTimeoutError::Timeout) {
                // There are several more tries before it is too late.
                drop(kept.refresh());
            }
            drop(kept.delete_all_but(None));
            drop((kept, end));
        };
        thread::Builder::new().name("backup-lock".into()).spawn(keep).map_err(no_thread)?;
        let lock = Self { claim, stop, ended: Mutex::new(ended) };
        lock.claim.acquire(repository.files(progress)).map(|()| lock)
    }
}

impl Repository {
    /// Removes all locks, and returns how many there were. A holder that is still alive notices that, and gives up.
    ///
    /// # Errors
    /// If the target fails.
    pub fn unlock(&self, progress: &Progress) -> Result<usize> {
        let files = self.files(progress);
        let locks = files.ids(Folder::Locks)?;
        locks.iter().try_for_each(|id| files.delete(Folder::Locks, *id)).map(|()| locks.len())
    }
}

impl Drop for Lock {
    fn drop(&mut self) {
        let _ = self.stop.send(());
        let _ = self.ended.lock().recv_timeout(RELEASE);
        self.claim.progress.cancelled.store(true, Relaxed);
        self.claim.holder.release();
    }
}

impl LockFile {
    fn acquire(&self, files: Files<'_>) -> Result<()> {
        self.look_for_others(files, &files.ids(Folder::Locks)?)?;
        let (own, time) = self.write(files)?;
        for _ in 0..LISTINGS {
            let mut listed = files.ids(Folder::Locks)?;
            if let Ok(at) = listed.binary_search(&own) {
                listed.remove(at);
                self.look_for_others(files, &listed)?;
                *self.current.lock() = Some((own, time));
                return Ok(());
            }
            files.progress.sleep(LISTING_PAUSE)?;
        }
        Err(Error::Damaged("it does not list what was just written to it".into()))
    }

    /// Deletes stale locks, because restic would stop at them.
    fn look_for_others(&self, files: Files<'_>, listed: &[Id]) -> Result<()> {
        let mut waiting = listed.to_vec();
        let mut seen = waiting.clone();
        while let Some(id) = waiting.pop() {
            match files.read_json::<LockRecord>(Folder::Locks, id) {
                // It may have been refreshed, under a name that the listing did not have.
                Err(Error::Missing(_)) => {
                    let new: Vec<Id> =
                        files.ids(Folder::Locks)?.into_iter().filter(|id| !seen.contains(id)).collect();
                    seen.extend(&new);
                    waiting.extend(new);
                }
                other => match unless_damaged(other)? {
                    Some(other) if other.is_stale() => drop(files.delete(Folder::Locks, id)),
                    Some(other) if self.holder.is_excluded_by(&other) => {
                        return Err(Error::Locked(other.describe()));
                    }
                    _ => {}
                },
            }
        }
        Ok(())
    }

    fn write(&self, files: Files<'_>) -> Result<(Id, Timestamp)> {
        let record = self.holder.record();
        let sealed = files.seal_json(Folder::Locks, &record)?;
        let id = Id::of(&sealed);
        self.written.lock().push(id);
        files.write(&Folder::Locks.path(id), sealed).map(|()| (id, record.time.0))
    }

    fn refresh(&self) -> Result<()> {
        let files = self.repository.files(&self.progress);
        let old = self.current()?;
        let (new, time) = self.write(files)?;
        let is_unbroken = files.ids(Folder::Locks)?.contains(&old) && self.current().is_ok();
        *self.current.lock() = is_unbroken.then_some((new, time));
        self.delete_all_but(Some(new))
    }

    fn current(&self) -> Result<Id> {
        let current =
            self.current.lock().filter(|(_, time)| Timestamp::now().duration_since(*time) < TRUSTED);
        current.map(|(id, _)| id).ok_or_else(lost)
    }

    fn delete_all_but(&self, kept: Option<Id>) -> Result<()> {
        let written = self.written.lock().clone();
        for id in written.into_iter().filter(|id| Some(*id) != kept) {
            self.repository.files(&self.progress).delete(Folder::Locks, id)?;
            self.written.lock().retain(|other| *other != id);
        }
        Ok(())
    }
}

fn lost() -> Error {
    Error::Locked("our own lock was removed, or could not be renewed in time".into())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::{MemoryStorage, TargetKey};

    fn repository() -> Repository {
        Repository::open_or_create(Arc::new(MemoryStorage::default()), &TargetKey::generate().repository("a"))
            .unwrap()
    }

    #[test]
    fn an_exclusive_lock_is_alone() {
        let (repository, progress) = (repository(), &Progress::default());
        let shared =
            [Lock::shared(&repository, progress).unwrap(), Lock::shared(&repository, progress).unwrap()];
        assert!(matches!(Lock::exclusive(&repository, progress), Err(Error::Locked(_))));
        drop(shared);
        let exclusive = Lock::exclusive(&repository, progress).unwrap();
        assert!(matches!(Lock::shared(&repository, progress), Err(Error::Locked(_))));
        assert!(matches!(Lock::exclusive(&repository, progress), Err(Error::Locked(_))));
        drop(exclusive);
        assert_eq!(repository.files(progress).ids(Folder::Locks), Ok(vec![]));
    }

    #[test]
    fn the_lock_of_another_host_ends_after_30_minutes() {
        for (minutes, is_free) in [(29, false), (31, true)] {
            let (repository, progress) = (repository(), &Progress::default());
            let time = (Timestamp::now() - SignedDuration::from_mins(minutes)).to_string();
            let record = json!({"time": time, "exclusive": true, "hostname": "other", "pid": i32::MAX});
            repository.files(progress).write_json(Folder::Locks, &record).unwrap();
            assert_eq!(Lock::shared(&repository, progress).is_ok(), is_free);
        }
    }

    #[test]
    fn unlocking_frees_the_repository_and_a_live_holder_notices() {
        let (repository, progress) = (repository(), &Progress::default());
        let other = Lock::exclusive(&repository, progress).unwrap();
        assert_eq!(repository.unlock(progress), Ok(1));
        assert!(Lock::shared(&repository, progress).is_ok());
        assert_eq!(other.confirm(repository.files(progress)), Err(lost()));
    }

    #[test]
    fn no_lock_blocks_a_restore() {
        let (repository, progress) = (repository(), &Progress::default());
        let [source, into] = [(); 2].map(|()| tempfile::tempdir().unwrap());
        std::fs::write(source.path().join("file"), "rows").unwrap();
        let about = crate::SnapshotMetadata {
            time: Timestamp::now(),
            hostname: "a".into(),
            name: "db".into(),
            tags: Vec::new(),
        };
        let saved = repository.backup(source.path(), &about, progress).unwrap();
        let other = Lock::exclusive(&repository, progress).unwrap();
        repository.restore(&saved.snapshot.id, into.path(), progress).unwrap();
        assert_eq!(std::fs::read(into.path().join("file")).unwrap(), b"rows");
        assert_eq!(other.confirm(repository.files(progress)), Ok(()));
    }

    #[test]
    fn the_lock_of_a_dead_process_on_this_host_ends_at_once() {
        for (pid, is_free) in [(1, false), (i32::MAX, true)] {
            let (repository, progress) = (repository(), &Progress::default());
            let mut record = serde_json::to_value(LockHolder::new(true).record()).unwrap();
            record["pid"] = pid.into();
            repository.files(progress).write_json(Folder::Locks, &record).unwrap();
            assert_eq!(Lock::shared(&repository, progress).is_ok(), is_free);
        }
    }

    #[test]
    fn a_lock_is_refreshed_and_still_excludes() {
        let (repository, progress) = (repository(), &Progress::default());
        let lock =
            Lock::take(&repository, LockHolder::new(true), progress, Duration::from_millis(1)).unwrap();
        let first = lock.claim.current().unwrap();
        while repository.files(progress).ids(Folder::Locks).unwrap().contains(&first) {
            thread::sleep(Duration::from_millis(1));
        }
        assert_eq!(lock.confirm(repository.files(progress)), Ok(()));
        assert!(matches!(Lock::shared(&repository, progress), Err(Error::Locked(_))));
    }

    #[test]
    fn a_lock_that_was_removed_or_is_old_stays_lost() {
        let (repository, progress) = (repository(), &Progress::default());
        let files = repository.files(progress);
        let removed = Lock::shared(&repository, progress).unwrap();
        files.delete(Folder::Locks, removed.claim.current().unwrap()).unwrap();
        assert_eq!(removed.confirm(files), Err(lost()));
        let old = Lock::shared(&repository, progress).unwrap();
        old.claim.current.lock().as_mut().unwrap().1 -= TRUSTED;
        for lock in [removed, old] {
            drop(lock.claim.refresh());
            assert_eq!(lock.check(), Err(lost()));
        }
    }

    #[test]
    fn a_lock_can_be_waited_for() {
        let (repository, progress) = (repository(), &Progress::default());
        let mut other = Some(Lock::exclusive(&repository, progress).unwrap());
        let attempt = || Lock::shared(&repository, progress).inspect_err(|_| drop(other.take()));
        assert!(progress.once_unlocked(attempt).is_ok());
        assert!(other.is_none());
    }
}
