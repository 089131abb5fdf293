//! restic and Skep share a repository.

use std::fs;

use serde_json::Value;
use skep_backup::{Progress, Retention};

use crate::fixture::{NEWEST, Volume};
use crate::samples::{listing, noise, text, variety};

#[test]
fn restic_checks_and_restores_our_backups_also_after_a_prune() {
    let volume = Volume::new();
    let (repository, progress) = (volume.in_directory(), &Progress::default());
    variety(&volume.source);
    // So many that trees and the index are compressed.
    (0..100).for_each(|number| volume.write(&format!("many/{number}"), number.to_string()));
    volume.write("passing", noise(2, 2_000_000));
    volume.backup(&repository).unwrap();
    volume.check_with_restic(&volume.location());

    fs::remove_file(volume.source.join("passing")).unwrap();
    volume.backup(&repository).unwrap();
    let pruned = repository.apply_retention(&NEWEST, &|_| true, progress).unwrap();
    assert!(pruned.freed_bytes >= 2_000_000 && pruned.forgotten.len() == 1 && pruned.kept == 1, "{pruned:?}");
    volume.check_with_restic(&volume.location());
    assert_eq!(repository.apply_retention(&NEWEST, &|_| true, progress).unwrap().freed_bytes, 0);
}

#[test]
fn we_go_on_after_restic_has_added_and_pruned() {
    let volume = Volume::new();
    let (repository, location, progress) = (volume.in_directory(), volume.location(), &Progress::default());
    variety(&volume.source);
    volume.write("passing", noise(2, 100_000));
    volume.backup(&repository).unwrap();
    fs::remove_file(volume.source.join("passing")).unwrap();
    let (ours, before) = (volume.backup(&repository).unwrap().snapshot, listing(&volume.source));
    volume.write("added", text(30_000));
    volume.restic(&location, &["backup", "db"]);
    volume.restic(&location, &["backup", volume.source.to_str().unwrap()]);
    volume.restic(
        &location,
        &["forget", "--group-by=", "--keep-last=3", "--prune", "--max-unused=0", "--repack-uncompressed"],
    );

    let snapshots = repository.snapshots().unwrap();
    assert_eq!((snapshots.len(), &snapshots[0]), (3, &ours));
    assert_eq!(volume.restored(&repository, &ours.id), before);
    for theirs in &snapshots[1..] {
        assert_eq!(volume.restored(&repository, &theirs.id), listing(&volume.source));
    }
    repository.verify(progress).unwrap();
    repository.apply_retention(&NEWEST, &|_| true, progress).unwrap();
    volume.restic(&location, &["check", "--read-data"]);
}

#[test]
fn retention_keeps_what_restic_would_and_small_files_are_merged() {
    let volume = Volume::new();
    let (repository, location) = (volume.in_directory(), volume.location());
    for number in 0..40 {
        volume.write(&format!("{number}"), noise(number, 100));
        volume.backup(&repository).unwrap();
    }
    let rules = [
        "--keep-last=2",
        "--keep-hourly=3",
        "--keep-daily=5",
        "--keep-weekly=3",
        "--keep-monthly=2",
        "--keep-yearly=3",
    ];
    let said = volume.restic(&location, &[&["forget", "--dry-run", "--json"], rules.as_slice()].concat());
    let groups: Value = serde_json::from_str(&said).unwrap();
    let theirs: Vec<&str> =
        groups[0]["remove"].as_array().unwrap().iter().rev().flat_map(|one| one["id"].as_str()).collect();
    let retention = Retention { last: 2, hourly: 3, daily: 5, weekly: 3, monthly: 2, yearly: 3 };
    assert_eq!(
        repository.apply_retention(&retention, &|_| true, &Progress::default()).unwrap().forgotten,
        theirs
    );
    assert_eq!(repository.verify(&Progress::default()).unwrap().packs, 2);
    volume.check_with_restic(&location);
}

#[test]
fn a_dump_is_deduplicated_and_restic_reads_it() {
    let volume = Volume::new();
    let (repository, progress) = (volume.in_directory(), &Progress::default());
    let save = |mut bytes: &[u8]| {
        repository
            .commit(repository.upload_dump(&mut bytes, &volume.about(), progress).unwrap(), progress)
            .unwrap()
    };
    let first = noise(3, 16 << 20);
    let second = [&b"shifted"[..], &first].concat();
    let (whole, saved) = (save(&first), save(&second));
    assert!(saved.snapshot.is_dump() && saved.added_bytes < whole.added_bytes / 2);
    let mut read: Vec<u8> = Vec::new();
    let mut write = |piece| {
        read.extend(piece);
        Ok(())
    };
    repository.read_dump(&saved.snapshot.id, &mut write, progress).unwrap();
    assert!(second == read);

    save(b"select 1;");
    volume.restic(&volume.location(), &["check", "--read-data"]);
    assert_eq!(volume.restic(&volume.location(), &["dump", "latest", "/db/dump"]), "select 1;");
}
