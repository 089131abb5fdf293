//! Files of a repository are lost, cut short or changed.

use std::sync::Arc;

use skep_backup::{Error, MemoryStorage, Progress, Repository, TargetKey};

use crate::fixture::{NEWEST, ROOT, Volume};
use crate::samples::{listing, noise};

#[derive(Debug, Clone, Copy, PartialEq)]
enum Harm {
    Remove,
    Truncate,
    Flip,
}

/// A copy in which one file is harmed.
fn harmed(storage: &MemoryStorage, path: &str, harm: Harm) -> Arc<MemoryStorage> {
    let mut files = storage.files();
    let mut bytes = files.remove(path).unwrap().to_vec();
    match harm {
        Harm::Remove => return Arc::new(MemoryStorage::with_files(files)),
        Harm::Truncate => bytes.truncate(bytes.len() / 2),
        Harm::Flip => bytes[40] ^= 1,
    }
    files.insert(path.into(), bytes.into());
    Arc::new(MemoryStorage::with_files(files))
}

fn paths(storage: &MemoryStorage, start: &str) -> Vec<String> {
    storage.files().into_keys().filter(|path| path.starts_with(start)).collect()
}

fn one_backup() -> (Volume, Arc<MemoryStorage>, String) {
    let (volume, storage) = (Volume::new(), Arc::new(MemoryStorage::default()));
    volume.write("a/file", noise(1, 3000));
    volume.write("b/file", noise(2, 3000));
    let id = volume.backup(&volume.open(storage.clone())).unwrap().snapshot.id;
    (volume, storage, id)
}

#[test]
fn a_damaged_pack_is_named_with_its_backup_and_the_next_backup_mends_it() {
    let ((volume, storage, id), progress) = (one_backup(), &Progress::default());
    for path in paths(&storage, "data/") {
        for harm in [Harm::Remove, Harm::Truncate, Harm::Flip] {
            let repository = volume.open(harmed(&storage, &path, harm));
            let error = repository.verify(progress).unwrap_err().to_string();
            assert!(error.contains(&path) && error.contains(&format!("restored: {}", &id[..8])), "{error}");
            assert!(matches!(volume.restore(&repository, &id), Err(Error::Damaged(_))));
            assert!(matches!(
                repository.apply_retention(&NEWEST, &|_| true, progress),
                Err(Error::Damaged(_))
            ));

            let next = volume.backup(&repository).unwrap().snapshot.id;
            assert_eq!(volume.restored(&repository, &next), listing(&volume.source));
            assert_eq!(volume.restored(&repository, &id), listing(&volume.source));
            repository.apply_retention(&NEWEST, &|_| true, progress).unwrap();
            repository.verify(progress).unwrap();
        }
    }
}

#[test]
fn a_backup_is_whole_after_damage_that_nobody_has_looked_for() {
    let (volume, storage, _) = one_backup();
    for (path, bytes) in storage.files() {
        for harm in [Harm::Remove, Harm::Truncate, Harm::Flip] {
            // Only reading all data finds a changed bit in it.
            if path == "config" || (harm == Harm::Flip && bytes.len() > 6000) {
                continue;
            }
            let repository = volume.open(harmed(&storage, &path, harm));
            let id = volume.backup(&repository).unwrap().snapshot.id;
            assert_eq!(volume.restored(&repository, &id), listing(&volume.source), "{path} {harm:?}");
        }
    }
}

#[test]
fn a_lost_index_loses_nothing_and_a_prune_writes_it_again() {
    let ((volume, storage, id), progress) = (one_backup(), &Progress::default());
    for harm in [Harm::Remove, Harm::Flip] {
        let repository = volume.open(harmed(&storage, &paths(&storage, "index/")[0], harm));
        let error = repository.verify(progress).unwrap_err().to_string();
        assert!(error.contains("index") && error.contains("can still be restored"), "{error}");
        assert_eq!(volume.restored(&repository, &id), listing(&volume.source));
        repository.apply_retention(&NEWEST, &|_| true, progress).unwrap();
        repository.verify(progress).unwrap();
    }
}

#[test]
fn a_damaged_snapshot_stops_pruning_until_it_is_forgotten() {
    let ((volume, storage, id), progress) = (one_backup(), &Progress::default());
    let repository = volume.open(harmed(&storage, &format!("snapshots/{id}"), Harm::Flip));
    let next = volume.backup(&repository).unwrap().snapshot;
    assert_eq!(repository.snapshots().unwrap(), [next]);
    assert!(repository.verify(progress).unwrap_err().to_string().contains(&id));
    assert!(
        repository.apply_retention(&NEWEST, &|_| true, progress).unwrap_err().to_string().contains(&id[..8])
    );
    repository.forget(&id[..8], progress).unwrap();
    repository.apply_retention(&NEWEST, &|_| true, progress).unwrap();
    repository.verify(progress).unwrap();
}

#[test]
fn opening_tells_an_absent_repository_from_a_damaged_one_and_a_wrong_key() {
    let (volume, storage, _) = one_backup();
    let key = &volume.repository_key;
    assert_eq!(Repository::open(Arc::new(MemoryStorage::default()), key).err(), Some(Error::NoRepository));
    for wrong in [volume.key.repository("other"), TargetKey::generate().repository(ROOT)] {
        assert_eq!(Repository::open_or_create(storage.clone(), &wrong).err(), Some(Error::WrongKey));
    }
    for harm in [Harm::Remove, Harm::Flip] {
        let storage = harmed(&storage, "config", harm);
        let before = storage.files();
        assert!(matches!(Repository::open_or_create(storage.clone(), key), Err(Error::Damaged(_))));
        assert_eq!(storage.files(), before);
    }
    let without_key = harmed(&storage, &paths(&storage, "keys/")[0], Harm::Remove);
    let verified = Repository::open(without_key.clone(), key).unwrap().verify(&Progress::default());
    assert!(verified.unwrap_err().to_string().contains("keys/"));
    volume.open(without_key.clone());
    assert_eq!(without_key.files(), storage.files());
}
