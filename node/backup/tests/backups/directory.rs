//! A target in a directory.

use std::fs;
use std::path::Path;

use nix::mount::{MsFlags, mount, umount};
use nix::sched::{CloneFlags, unshare};
use skep_backup::{Error, Progress, Repository, TargetKey};

use crate::fixture::{NEWEST, Network, ROOT, Volume, on_own_thread};
use crate::samples::{listing, noise};

#[test]
fn a_used_target_needs_its_key_even_without_its_marker() {
    let (volume, network) = (Volume::new(), Network::new());
    let (target, top) = (network.target(volume.location(), None), volume.directory.path().join("target"));
    let other = TargetKey::generate();
    assert!(matches!(target.check_key(&other), Err(Error::NoTarget(_))));
    assert!(matches!(target.repositories(), Err(Error::NoTarget(_))) && !top.exists());
    let key = target.prepare(None).unwrap();
    assert_eq!((target.check_key(&key), target.check_key(&other)), (Ok(()), Err(Error::WrongKey)));
    let paths = ["swarm", "volumes/config/a", "volumes/keys/a", "volumes/snapshots/a"];
    for path in paths {
        Repository::open_or_create(target.storage(path), &key.repository(path)).unwrap();
    }
    for _ in 0..2 {
        assert_eq!(target.prepare(None), Err(Error::KeyNeeded));
        assert_eq!(target.prepare(Some(&other)), Err(Error::WrongKey));
        assert_eq!(target.prepare(Some(&key)), Ok(key.clone()));
        assert_eq!(target.repositories().unwrap(), paths);
        assert!(listing(&top).values().all(|line| line.starts_with("40700 ") || line.starts_with("100600 ")));
        fs::remove_file(top.join("skep-target.json")).unwrap();
    }
    assert!(target.signer("swarm").is_none());
    assert!(matches!(
        Repository::open(target.storage("../db"), &volume.repository_key),
        Err(Error::Invalid(_))
    ));
}

/// Mounts a small file system that only this thread and its children see.
fn mount_small(at: &Path) {
    unshare(CloneFlags::CLONE_NEWNS).unwrap();
    mount(None::<&str>, "/", None::<&str>, MsFlags::MS_REC | MsFlags::MS_PRIVATE, None::<&str>).unwrap();
    fs::create_dir(at).unwrap();
    mount(Some("tmpfs"), at, Some("tmpfs"), MsFlags::empty(), Some("size=1m")).unwrap();
}

#[test]
fn a_target_that_is_full_read_only_or_unmounted_says_so() {
    on_own_thread(|| {
        let (volume, progress) = (Volume::new(), &Progress::default());
        let top = volume.directory.path().join("target");
        mount_small(&top);
        let repository = volume.in_directory();
        volume.write("stays", noise(1, 400_000));
        volume.write("goes", noise(2, 300_000));
        volume.backup(&repository).unwrap();
        fs::remove_file(volume.source.join("goes")).unwrap();
        let (id, content) = (volume.backup(&repository).unwrap().snapshot.id, listing(&volume.source));
        volume.write("more", noise(3, 500_000));
        assert!(matches!(volume.backup(&repository), Err(Error::Full(_))));

        // There is no room to repack, but the rest is done.
        let left_by_a_kill = top.join(ROOT).join("tmp/data-0");
        fs::write(&left_by_a_kill, "half").unwrap();
        assert_eq!(repository.apply_retention(&NEWEST, &|_| true, progress).unwrap().kept, 1);
        assert!(!left_by_a_kill.exists());
        fs::write(top.join("filler"), noise(4, 1 << 20)).unwrap_err();
        assert_eq!(volume.restored(&repository, &id), content);

        mount(None::<&str>, &top, None::<&str>, MsFlags::MS_REMOUNT | MsFlags::MS_RDONLY, None::<&str>)
            .unwrap();
        assert!(matches!(volume.backup(&repository), Err(Error::Refused(_))));
        repository.verify(progress).unwrap();

        umount(&top).unwrap();
        assert!(matches!(volume.backup(&repository), Err(Error::NoTarget(_))));
        assert_eq!(fs::read_dir(&top).unwrap().count(), 0);
    });
}

#[test]
fn a_restore_onto_a_full_disk_names_the_file() {
    on_own_thread(|| {
        let volume = Volume::new();
        let (repository, into) = (volume.in_directory(), volume.directory.path().join("small"));
        mount_small(&into);
        volume.write("a/long", noise(1, 1_200_000));
        let id = volume.backup(&repository).unwrap().snapshot.id;
        let error = repository.restore(&id, &into, &Progress::default()).unwrap_err().to_string();
        umount(&into).unwrap();
        assert!(error.starts_with("cannot restore \"a/long\": No space left"), "{error}");
    });
}
