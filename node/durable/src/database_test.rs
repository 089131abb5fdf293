//! Tests of the database, also on a full disk and with damaged files.

mod tests {
    use std::io::Write;
    use std::path::Path;
    use std::process::Command;

    use crate::{Batch, Database, Error};

    #[test]
    fn what_is_stored_is_there_after_a_reopen() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("state");
        for round in 0..3_u8 {
            let database = Database::open(&path).unwrap();
            let tree = database.tree("things").unwrap();
            assert_eq!(tree.iter().unwrap().len(), usize::from(round));
            tree.put(&[round], b"value").unwrap();
            assert_eq!(tree.get(&[round]).unwrap().as_deref(), Some(b"value".as_slice()));
        }
    }

    #[test]
    fn trees_keep_their_keys_apart_and_in_order() {
        let directory = tempfile::tempdir().unwrap();
        let database = Database::open(directory.path()).unwrap();
        let (one, other) = (database.tree("one").unwrap(), database.tree("other").unwrap());
        let mut batch = Batch::new();
        for key in ["b/2", "a/1", "a/3", "c"] {
            batch.put(key.as_bytes(), key.as_bytes());
        }
        one.apply(batch).unwrap();
        let mut batch = Batch::new();
        batch.remove(b"a/3");
        batch.put(b"a/2", b"new");
        one.apply(batch).unwrap();
        assert!(other.iter().unwrap().is_empty());
        let keys: Vec<_> = one.scan_prefix(b"a/").unwrap().into_iter().map(|(key, _)| key).collect();
        assert_eq!(keys, [b"a/1", b"a/2"]);
        assert!(one.remove(b"c").unwrap() && !one.remove(b"c").unwrap());
        assert_eq!(one.iter().unwrap().len(), 3);
    }

    #[test]
    fn large_values_are_stored_replaced_and_removed_whole() {
        let directory = tempfile::tempdir().unwrap();
        let open = || Database::open(directory.path()).unwrap().tree("t").unwrap();
        let value = |bytes: usize| (0..bytes).map(|at| (at % 251) as u8).collect::<Vec<u8>>();
        let tree = open();
        let mut batch = Batch::new();
        batch.put(b"k", &value(600_001));
        batch.put(b"k2", b"small");
        tree.apply(batch).unwrap();
        drop(tree);
        let tree = open();
        let small = (b"k2".to_vec(), b"small".to_vec());
        assert!(tree.iter().unwrap() == [(b"k".to_vec(), value(600_001)), small.clone()]);
        // 4096 bytes look like a first piece, so pieces that were left behind would show.
        for bytes in [300_000, 4096, 256 << 10] {
            tree.put(b"k", &value(bytes)).unwrap();
            assert!(tree.get(b"k").unwrap() == Some(value(bytes)), "{bytes}");
        }
        assert!(tree.remove(b"k").unwrap());
        assert_eq!(tree.iter().unwrap(), [small]);
        tree.put(b"k", &value(4096)).unwrap();
        assert_eq!(tree.get(b"k").unwrap().map(|found| found.len()), Some(4096));
        assert_eq!(std::fs::read_dir(directory.path().join("blobs")).unwrap().count(), 0);
    }

    #[test]
    fn concurrent_writers_all_get_their_write() {
        let directory = tempfile::tempdir().unwrap();
        let tree = Database::open(directory.path()).unwrap().tree("t").unwrap();
        std::thread::scope(|scope| {
            for writer in 0..8_u8 {
                let tree = &tree;
                scope.spawn(move || {
                    for number in 0..20_u8 {
                        tree.put(&[writer, number], &[number]).unwrap();
                    }
                });
            }
        });
        assert_eq!(tree.iter().unwrap().len(), 160);
    }

    /// A small file system. It is unmounted when this is dropped.
    struct SmallDisk(tempfile::TempDir);

    impl SmallDisk {
        fn new() -> Self {
            let place = tempfile::tempdir().unwrap();
            let mut mount = Command::new("mount");
            mount.args(["-t", "tmpfs", "-o", "size=24m", "tmpfs"]).arg(place.path());
            assert!(mount.status().unwrap().success(), "this test needs root");
            Self(place)
        }
    }

    impl Drop for SmallDisk {
        fn drop(&mut self) {
            let _ = Command::new("umount").arg("-l").arg(self.0.path()).status();
        }
    }

    #[test]
    fn a_full_disk_stops_writes_until_there_is_room() {
        let disk = SmallDisk::new();
        let database = Database::open(disk.0.path().join("db")).unwrap();
        let (tree, other) = (database.tree("t").unwrap(), database.tree("other").unwrap());
        other.put(b"k", b"before").unwrap();
        for round in 0..3_u32 {
            let ballast = disk.0.path().join("ballast");
            fill_disk(&ballast);
            for _ in 0..2 {
                let refused =
                    (0..200_u32).find_map(|number| tree.put(&number.to_be_bytes(), &[1; 50_000]).err());
                let Some(error @ Error::Io { source, .. }) = &refused else { panic!("{refused:?}") };
                assert!(error.to_string().contains("the disk is full: remove files"), "{error}");
                assert_eq!(source.kind(), std::io::ErrorKind::StorageFull);
            }
            std::fs::remove_file(&ballast).unwrap();
            tree.put(b"k", &round.to_be_bytes()).unwrap();
            assert_eq!(other.get(b"k").unwrap().as_deref(), Some(b"before".as_slice()));
        }
        drop((tree, other, database));
        let tree = Database::open(disk.0.path().join("db")).unwrap().tree("t").unwrap();
        assert_eq!(tree.get(b"k").unwrap().as_deref(), Some(2_u32.to_be_bytes().as_slice()));
    }

    fn fill_disk(ballast: &Path) {
        let mut file = std::fs::File::create(ballast).unwrap();
        while file.write_all(&[0; 4096]).is_ok() {}
    }

    #[test]
    fn on_a_full_disk_it_opens_for_reading_and_takes_writes_when_there_is_room() {
        let (disk, other) = (SmallDisk::new(), tempfile::tempdir().unwrap());
        let (ballast, scratch) = (disk.0.path().join("ballast"), other.path().join("copy"));
        let open = || Database::open_with(&disk.0.path().join("db"), Some(scratch.clone())).unwrap();
        open().tree("t").unwrap().put(b"k", b"before").unwrap();
        fill_disk(&ballast);
        let tree = open().tree("t").unwrap();
        assert_eq!(tree.get(b"k").unwrap().unwrap(), b"before");
        assert!(tree.put(b"refused", b"").unwrap_err().is_disk_full());
        std::fs::remove_file(&ballast).unwrap();
        tree.put(b"l", b"after").unwrap();
        assert!(!scratch.exists());
        drop(tree);
        let keys: Vec<_> = open().tree("t").unwrap().iter().unwrap().into_iter().map(|pair| pair.0).collect();
        assert_eq!(keys, [b"k", b"l"]);
    }

    #[test]
    fn it_recovers_from_a_full_disk_in_the_middle_of_a_write() {
        let (disk, other) = (SmallDisk::new(), tempfile::tempdir().unwrap());
        let ballast = disk.0.path().join("ballast");
        let database =
            Database::open_with(&disk.0.path().join("db"), Some(other.path().join("copy"))).unwrap();
        let tree = database.tree("t").unwrap();
        tree.put(b"k", b"before").unwrap();
        // It takes more than was allocated for it.
        let failed = database.store.write("t", 0, |tree| {
            fill_disk(&ballast);
            let mut batch = sled::Batch::default();
            (0..2000_u32).for_each(|number| batch.insert(&number.to_be_bytes(), vec![1; 3000]));
            tree.apply_batch(batch)
        });
        assert!(failed.as_ref().unwrap_err().is_disk_full(), "{failed:?}");
        assert_eq!(tree.get(b"k").unwrap().unwrap(), b"before");
        std::fs::remove_file(&ballast).unwrap();
        tree.put(b"l", b"after").unwrap();
        assert_eq!(tree.iter().unwrap().len(), 2);
    }

    #[test]
    fn an_unfinished_snapshot_is_no_damage() {
        let directory = tempfile::tempdir().unwrap();
        fill(directory.path());
        std::fs::write(directory.path().join("snap.00000000FFFFFFFF.generating"), "").unwrap();
        assert_eq!(Database::open(directory.path()).unwrap().tree("t").unwrap().iter().unwrap().len(), 200);
    }

    fn fill(path: &Path) {
        let tree = Database::open(path).unwrap().tree("t").unwrap();
        for number in 0..200_u32 {
            tree.put(&number.to_be_bytes(), &[7; 2000]).unwrap();
        }
    }

    /// Changes `file` of a filled database and opens it again. Every value that can still be read must be the
    /// stored one.
    fn reopened(file: &str, change: impl Fn(&mut Vec<u8>)) -> Result<usize, Error> {
        let directory = tempfile::tempdir().unwrap();
        fill(directory.path());
        let file = directory.path().join(file);
        let mut bytes = std::fs::read(&file).unwrap();
        change(&mut bytes);
        std::fs::write(&file, bytes).unwrap();
        let pairs = Database::open(directory.path())?.tree("t")?.iter()?;
        assert!(pairs.iter().all(|(_, value)| *value == [7; 2000]));
        Ok(pairs.len())
    }

    /// sled takes most damage for the incomplete end of its log and continues with less data (see the
    /// documentation of this crate). This test checks only that nothing panics and no wrong value is
    /// returned.
    #[test]
    fn damaged_pages_never_panic_nor_give_wrong_values() {
        for round in 0..12_usize {
            let result = reopened("db", |bytes| {
                let from = bytes.len() * (round / 2) / 6;
                let step = if round % 2 == 0 { 97 } else { 40_009 };
                bytes.iter_mut().skip(from).step_by(step).for_each(|byte| *byte ^= 0x5A);
            });
            assert!(matches!(result, Ok(..=200) | Err(Error::Damaged { .. })), "{result:?}");
        }
    }

    #[test]
    fn damage_that_sled_sees_is_reported_with_advice() {
        let error = reopened("conf", |bytes| bytes.iter_mut().for_each(|byte| *byte ^= 0x5A)).unwrap_err();
        assert!(matches!(error, Error::Damaged { .. }), "{error:?}");
        assert!(error.to_string().contains("move that directory away"));
    }

    #[test]
    fn a_file_in_place_of_the_directory_is_an_error() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("file");
        std::fs::write(&path, b"x").unwrap();
        assert!(matches!(Database::open(&path), Err(Error::Io { .. })));
    }
}
