//! Tests the log on a real file system that another program keeps full.

mod tests {
    use std::fs::{self, File};
    use std::io::Write;
    use std::path::Path;
    use std::process::Command;

    use crate::{Disk, Key, Options, RealDisk, Record, SegmentedLog};

    /// It is unmounted when this is dropped.
    struct SmallDisk(tempfile::TempDir);

    impl SmallDisk {
        /// ext4 in a file, or else tmpfs.
        fn new(is_ext4: bool) -> Self {
            let script = match is_ext4 {
                true => "truncate -s 24m image && mkfs.ext4 -q -N 128 image && mount -o loop image disk",
                false => "mount -t tmpfs -o size=16m,nr_inodes=128 tmpfs disk",
            };
            let place = tempfile::tempdir().unwrap();
            fs::create_dir(place.path().join("disk")).unwrap();
            assert!(Command::new("sh").args(["-c", script]).current_dir(&place).status().unwrap().success());
            Self(place)
        }
    }

    impl Drop for SmallDisk {
        fn drop(&mut self) {
            let _ = Command::new("umount").arg("-l").arg(self.0.path().join("disk")).status();
        }
    }

    /// Takes all blocks and inodes that are free.
    fn fill(ballast: &Path) {
        fs::create_dir_all(ballast).unwrap();
        let mut file = File::options().create(true).append(true).open(ballast.join("bytes")).unwrap();
        file.sync_all().unwrap();
        while file.write_all(&[0; 1024]).is_ok() {}
        (0..128).for_each(|number| drop(File::create(ballast.join(number.to_string()))));
    }

    #[test]
    fn on_a_full_disk_it_opens_votes_and_appends_and_takes_its_room_back_later() {
        for small in [false, true].map(SmallDisk::new) {
            let [path, ballast] = ["disk/log", "disk/ballast"].map(|name| small.0.path().join(name));
            let work = |is_full: bool| {
                let disk = RealDisk::open(&path).unwrap();
                assert_eq!(disk.is_full(), is_full);
                let mut log = SegmentedLog::open(disk, Key::new(1, [7; 32]), Options::default()).unwrap().0;
                for _ in 0..3 {
                    if is_full {
                        fill(&ballast);
                    }
                    log.put_meta("vote", b"1").unwrap();
                    log.append(&[Record { kind: 0, index: log.next(), payload: vec![1; 200_000] }]).unwrap();
                    log.sync().unwrap();
                }
                log.next()
            };
            for round in 0..2 {
                work(false);
                for start in 2..=4 {
                    fill(&ballast);
                    assert_eq!(work(true), (round * 4 + start) * 3);
                }
                fs::remove_dir_all(&ballast).unwrap();
                assert!(Command::new("sync").arg("-f").arg(&path).status().unwrap().success());
            }
        }
    }
}
