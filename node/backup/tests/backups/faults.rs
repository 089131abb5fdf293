//! Every call to the storage fails in turn, in every way.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use bytes::Bytes;
use skep_backup::{
    Error, Fault, ListedFile, MemoryStorage, Progress, ReadRange, Repository, Result, Storage,
};

use crate::fixture::{NEWEST, Volume};
use crate::samples::{listing, noise};

const FAULTS: [Fault; 5] = [Fault::Fail, Fault::LoseAnswer, Fault::Die, Fault::Corrupt, Fault::Discard];

/// Two backups, of which the first has a pack that is worth repacking when it is gone.
struct History {
    volume: Volume,
    files: BTreeMap<String, Bytes>,
    newest: String,
    content: BTreeMap<PathBuf, String>,
}

impl History {
    fn new() -> Self {
        let (volume, storage) = (Volume::new(), Arc::new(MemoryStorage::default()));
        let repository = volume.open(storage.clone());
        volume.write("stays/file", noise(1, 3000));
        volume.write("goes", noise(2, 3000));
        volume.backup(&repository).unwrap();
        fs::remove_file(volume.source.join("goes")).unwrap();
        let newest = volume.backup(&repository).unwrap().snapshot.id;
        let content = listing(&volume.source);
        volume.write("new", noise(3, 3000));
        Self { volume, files: storage.files(), newest, content }
    }

    /// Runs an action once for each of its calls and each fault. After each, the target works again and is checked.
    fn with_each_fault<T>(
        &self,
        action: impl Fn(&Repository) -> Result<T>,
        check: impl Fn(&Repository, Result<T>),
    ) {
        let run = |fault: Option<(usize, Fault)>| {
            let storage = Arc::new(MemoryStorage::with_files(self.files.clone()));
            let repository = self.volume.open(storage.clone());
            let before = storage.calls();
            fault.inspect(|(call, fault)| storage.inject(*call, *fault));
            let (result, calls) = (action(&repository), storage.calls() - before);
            storage.heal();
            println!("{fault:?}: {:?}", result.as_ref().err());
            assert!(fault.is_some() || result.is_ok());
            repository.verify(&Progress::default()).unwrap();
            check(&repository, result);
            calls
        };
        for call in 0..run(None) {
            FAULTS.into_iter().for_each(|fault| _ = run(Some((call, fault))));
        }
    }
}

#[test]
fn a_failed_backup_leaves_the_earlier_ones_and_the_next_one_works() {
    let history = History::new();
    let volume = &history.volume;
    history.with_each_fault(
        |repository| volume.backup(repository),
        |repository, result| {
            let snapshots = repository.snapshots().unwrap();
            assert_eq!(snapshots[1].id, history.newest);
            assert!(result.is_err() || result.is_ok_and(|saved| snapshots[2] == saved.snapshot));
            volume.backup(repository).unwrap();
            repository.apply_retention(&NEWEST, &|_| true, &Progress::default()).unwrap();
            repository.verify(&Progress::default()).unwrap();
        },
    );
}

#[test]
fn a_failed_prune_leaves_the_kept_backup_and_the_next_one_finishes() {
    let history = History::new();
    history.with_each_fault(
        |repository| repository.apply_retention(&NEWEST, &|_| true, &Progress::default()),
        |repository, _| {
            repository.apply_retention(&NEWEST, &|_| true, &Progress::default()).unwrap();
            assert_eq!(repository.snapshots().unwrap()[0].id, history.newest);
            let verified = repository.verify(&Progress::default()).unwrap();
            assert!(verified.snapshots == 1 && verified.bytes < 6000, "{verified:?}");
        },
    );
}

#[test]
fn a_restore_is_whole_or_fails_and_an_outage_is_not_taken_for_damage() {
    let history = History::new();
    let is_outage =
        |error: &Error| matches!(error, Error::Unreachable(_)) || error.to_string().contains("locks/");
    history.with_each_fault(
        |repository| history.volume.restore(repository, &history.newest),
        |_, result| match result {
            Ok(into) => assert_eq!(listing(&into), history.content),
            Err(error) => assert!(is_outage(&error), "{error}"),
        },
    );
    history.with_each_fault(
        |repository| repository.verify(&Progress::default()),
        |_, result| assert!(result.as_ref().err().is_none_or(is_outage), "{result:?}"),
    );
}

#[test]
fn an_interrupted_creation_is_finished_later() {
    let (volume, whole) = (Volume::new(), Arc::new(MemoryStorage::default()));
    volume.open(whole.clone());
    for call in 0..whole.calls() {
        for fault in FAULTS {
            let storage = Arc::new(MemoryStorage::default());
            storage.inject(call, fault);
            let result = Repository::open_or_create(storage.clone(), &volume.repository_key);
            assert!(result.is_err() || storage.files() == whole.files());
            storage.heal();
            volume.open(storage.clone());
            assert_eq!(storage.files(), whole.files());
        }
    }
}

#[test]
fn a_backup_can_be_cancelled_at_any_call_and_leaves_no_lock() {
    let history = History::new();
    for call in 1.. {
        let storage = MemoryStorage::with_files(history.files.clone());
        let cancelling = Arc::new(Cancelling { storage, call, progress: Progress::default() });
        let repository = history.volume.open(cancelling.clone());
        let result = repository.backup(&history.volume.source, &history.volume.about(), &cancelling.progress);
        assert!(!cancelling.storage.files().keys().any(|path| path.starts_with("locks/")));
        match result {
            Ok(_) => return assert!(call > 10),
            Err(error) => assert_eq!(error, Error::Cancelled),
        }
    }
}

/// Cancels when the storage has had so many calls.
struct Cancelling {
    storage: MemoryStorage,
    call: usize,
    progress: Progress,
}

impl Cancelling {
    fn next(&self) -> &MemoryStorage {
        self.progress.cancelled.fetch_or(self.storage.calls() >= self.call, Relaxed);
        &self.storage
    }
}

impl Storage for Cancelling {
    fn get(&self, path: &str, part: ReadRange, progress: &Progress) -> Result<Vec<u8>> {
        self.next().get(path, part, progress)
    }

    fn put(&self, path: &str, bytes: Bytes, progress: &Progress) -> Result<()> {
        self.next().put(path, bytes, progress)
    }

    fn delete(&self, path: &str, progress: &Progress) -> Result<()> {
        self.next().delete(path, progress)
    }

    fn list(&self, directory: &str, progress: &Progress) -> Result<Vec<ListedFile>> {
        self.next().list(directory, progress)
    }
}
