//! What is backed up comes back.

use std::fs::{self, File};
use std::os::unix::fs::{FileExt, MetadataExt};
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use rustix::fs::{AtFlags, CWD, Mode, XattrFlags, inotify, linkat, lsetxattr, mkdirat, statat};
use skep_backup::{Error, MemoryStorage, Progress, Repository};
use skep_files::Cursor;

use crate::fixture::{NEWEST, Volume};
use crate::samples::{listing, noise, text, variety};

fn in_memory() -> (Volume, Repository) {
    let volume = Volume::new();
    let repository = volume.open(Arc::new(MemoryStorage::default()));
    (volume, repository)
}

#[test]
fn every_kind_of_entry_comes_back() {
    let (volume, repository) = in_memory();
    variety(&volume.source);
    lsetxattr(volume.source.join("Z"), b"user.\xff".as_slice(), b"raw", XattrFlags::empty()).unwrap();
    fs::hard_link(volume.source.join("fifo"), volume.source.join("fifo too")).unwrap();
    let (about, progress) = (volume.about(), Progress::default());
    let first = repository.backup(&volume.source, &about, &progress).unwrap().snapshot;
    assert_eq!(
        (first.time, &first.hostname, &first.tags, first.files.unwrap()),
        (about.time, &about.hostname, &about.tags, 19)
    );
    assert_eq!(
        [&progress.done_bytes, &progress.total_bytes].map(|bytes| bytes.load(Relaxed)),
        [first.size_bytes; 2]
    );
    let second = volume.backup(&repository).unwrap();
    assert_eq!(second.added_bytes, 0);
    assert_eq!(repository.snapshots().unwrap(), [first, second.snapshot.clone()]);
    assert_eq!(volume.restored(&repository, &second.snapshot.id[..8]), listing(&volume.source));
    assert_eq!(repository.verify(&progress).unwrap().snapshots, 2);
}

#[test]
fn only_changed_files_are_read_and_only_new_blobs_stored() {
    let (volume, repository) = in_memory();
    let long = noise(1, 12 << 20);
    volume.write("long", &long);
    volume.write("same", "same");
    volume.write("log", text(20_000));
    assert!(volume.backup(&repository).unwrap().added_bytes < (12 << 20) + 200_000);
    volume.write("long", [b"inserted", long.as_slice()].concat());
    let watch = inotify::init(inotify::CreateFlags::NONBLOCK).unwrap();
    inotify::add_watch(&watch, volume.source.join("same"), inotify::WatchFlags::OPEN).unwrap();
    let saved = volume.backup(&repository).unwrap();
    assert!(rustix::io::read(&watch, &mut [0; 256]).is_err(), "the unchanged file was opened");
    assert!(saved.added_bytes < 7 << 20, "{saved:?}");
    assert_eq!(volume.restored(&repository, &saved.snapshot.id), listing(&volume.source));
}

#[test]
fn a_terabyte_of_holes_is_neither_read_nor_written() {
    let (volume, repository) = in_memory();
    let file = File::create(volume.source.join("disk")).unwrap();
    let places = [0, 300_000, 5 << 30, (1 << 40) - 3];
    places.iter().for_each(|at| file.write_all_at(b"data", *at).unwrap());
    let saved = volume.backup(&repository).unwrap();
    assert!(saved.added_bytes < 1 << 20, "{saved:?}");
    let file = File::open(volume.restore(&repository, &saved.snapshot.id).unwrap().join("disk")).unwrap();
    for at in places {
        let mut bytes = [0; 4];
        file.read_exact_at(&mut bytes, at).unwrap();
        assert_eq!(&bytes, b"data");
    }
    assert_eq!(file.metadata().unwrap().len(), (1 << 40) + 1);
    assert!(file.metadata().unwrap().blocks() < 200);
}

#[test]
fn a_tree_deeper_than_any_path_comes_back_on_a_small_stack() {
    const DEPTH: usize = 3000;
    let test = || {
        let (volume, repository) = in_memory();
        volume.write("top", "linked");
        let mut cursor = Cursor::open(CWD, &volume.source).unwrap();
        for _ in 0..DEPTH {
            mkdirat(&cursor, c"deep", Mode::RWXU).unwrap();
            cursor.enter(c"deep").unwrap();
        }
        linkat(CWD, volume.source.join("top"), &cursor, c"bottom", AtFlags::empty()).unwrap();
        let id = volume.backup(&repository).unwrap().snapshot.id;
        repository.apply_retention(&NEWEST, &|_| true, &Progress::default()).unwrap();
        let into = volume.restore(&repository, &id).unwrap();
        let mut cursor = Cursor::open(CWD, &into).unwrap();
        (0..DEPTH).for_each(|_| cursor.enter(c"deep").unwrap());
        let bottom = statat(&cursor, c"bottom", AtFlags::empty()).unwrap();
        assert_eq!((bottom.st_ino, bottom.st_nlink), (fs::metadata(into.join("top")).unwrap().ino(), 2));
        drop(cursor);
        skep_files::remove(volume.directory.path()).unwrap();
    };
    std::thread::Builder::new().stack_size(256 << 10).spawn(test).unwrap().join().unwrap();
}

#[test]
fn a_link_to_a_file_outside_the_volume_leaves_nothing_behind() {
    let (volume, repository) = in_memory();
    volume.write("file", "linked");
    fs::hard_link(volume.source.join("file"), volume.directory.path().join("outside")).unwrap();
    let id = volume.backup(&repository).unwrap().snapshot.id;
    fs::remove_file(volume.directory.path().join("outside")).unwrap();
    assert_eq!(volume.restored(&repository, &id), listing(&volume.source));
}

#[test]
fn an_emptied_volume_keeps_its_last_backup_with_files() {
    let (volume, repository) = in_memory();
    volume.write("file", "precious");
    let full = volume.backup(&repository).unwrap().snapshot;
    fs::remove_file(volume.source.join("file")).unwrap();
    let [older, newest] = [(); 2].map(|()| volume.backup(&repository).unwrap().snapshot);
    assert_eq!(
        repository.apply_retention(&NEWEST, &|_| true, &Progress::default()).unwrap().forgotten,
        [older.id]
    );
    assert_eq!(volume.restored(&repository, &newest.id), listing(&volume.source));
    assert_eq!(repository.snapshots().unwrap(), [full, newest]);
}

#[test]
fn backups_can_run_side_by_side() {
    let (volume, repository) = in_memory();
    volume.write("file", noise(1, 500_000));
    let (source, repository) = (&volume.source, &repository);
    std::thread::scope(|scope| {
        for about in [(); 3].map(|()| volume.about()) {
            scope.spawn(move || repository.backup(source, &about, &Progress::default()).unwrap());
        }
    });
    repository.apply_retention(&NEWEST, &|_| true, &Progress::default()).unwrap();
    assert!(repository.verify(&Progress::default()).unwrap().bytes < 510_000);
}

#[test]
fn wrong_arguments_are_refused() {
    let (volume, repository) = in_memory();
    let progress = &Progress::default();
    volume.write("file", "kept");
    let id = volume.backup(&repository).unwrap().snapshot.id;
    let error = repository.restore(&id, &volume.source, progress).unwrap_err();
    assert!(error.to_string().contains("not empty"), "{error}");
    assert_eq!(volume.restore(&repository, "none"), Err(Error::NoSnapshot("none".into())));
    let about = skep_backup::SnapshotMetadata { name: "a/b".into(), ..volume.about() };
    assert!(matches!(repository.backup(&volume.source, &about, progress), Err(Error::Invalid(_))));
    let missing = volume.source.join("missing");
    assert!(matches!(repository.backup(&missing, &volume.about(), progress), Err(Error::Local(_))));
}

#[test]
fn one_path_is_restored_at_its_place() {
    let volume = Volume::new();
    let repository = volume.open(Arc::new(MemoryStorage::default()));
    let files = ["a/b/c", "a/d", "e"];
    files.iter().for_each(|name| volume.write(name, "rows"));
    let id = volume.backup(&repository).unwrap().snapshot.id;
    let restored = |path: &str| {
        let into = tempfile::tempdir().unwrap();
        let done = repository.restore_path(&id, path, into.path(), &Progress::default());
        done.map(|()| files.map(|name| into.path().join(name).exists()))
    };
    assert_eq!(restored("/a/"), Ok([true, true, false]));
    assert_eq!(restored("./a/d"), Ok([false, true, false]));
    for wrong in ["b", "e/f", "a/../e"] {
        assert!(matches!(restored(wrong), Err(Error::Invalid(_))), "{wrong}");
    }
}

#[test]
fn a_user_other_than_root_owns_what_is_restored() {
    const NOBODY: u32 = 65_534;
    let ((volume, repository), into) = (in_memory(), tempfile::tempdir_in("/tmp").unwrap());
    volume.write("state", "of root");
    let id = volume.backup(&repository).unwrap().snapshot.id;
    std::os::unix::fs::chown(&into, Some(NOBODY), None).unwrap();
    std::thread::scope(|scope| {
        scope.spawn(|| {
            rustix::thread::set_thread_uid(rustix::fs::Uid::from_raw(NOBODY)).unwrap();
            repository.restore(&id, into.path(), &Progress::default()).unwrap();
        });
    });
    let file = into.path().join("state");
    assert_eq!((fs::metadata(&file).unwrap().uid(), fs::read(&file).unwrap()), (NOBODY, b"of root".to_vec()));
}

#[test]
fn an_upload_that_is_dropped_is_no_backup_but_spares_the_next_one_its_work() {
    let (volume, repository) = in_memory();
    volume.write("table", "rows");
    drop(repository.upload(&volume.source, &volume.about(), &Progress::default()).unwrap());
    assert_eq!(repository.snapshots().unwrap(), []);
    let saved = volume.backup(&repository).unwrap();
    assert_eq!(saved.added_bytes, 0);
    assert_eq!(volume.restored(&repository, &saved.snapshot.id), listing(&volume.source));
}
