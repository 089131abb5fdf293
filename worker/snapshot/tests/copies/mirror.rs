//! What a mirror promises beyond being equal to its source.

use std::fs::{self, File};
use std::os::unix::fs::{FileExt, MetadataExt};
use std::time::Instant;

use rustix::fs::{CWD, Mode, OFlags, mkdirat, openat};
use skep_files::Cursor;
use skep_snapshot::{Error, Mirror, Stop};

use crate::disk::{Disk, free_bytes};
use crate::world::{World, assert_same, describe, noise, roots, settle};

#[test]
fn unchanged_files_keep_their_inode_and_ctime() {
    for kind in ["ext4", "xfs"] {
        let disk = Disk::new(kind, 400);
        let world = World::within(&disk.path());
        fs::write(world.path("db/quiet"), noise(1, 50_000)).unwrap();
        fs::write(world.path("db/busy"), "1").unwrap();
        settle();
        let identity = || {
            let found = world.point()["db"].join("quiet").metadata().unwrap();
            (found.ino(), found.ctime(), found.ctime_nsec())
        };
        let first = identity();
        fs::write(world.path("db/busy"), "2").unwrap();
        fs::write(world.path("db/new"), "3").unwrap();
        assert_eq!(identity(), first);
        fs::write(world.path("mirror/listing"), "damaged").unwrap();
        assert_eq!(identity(), first, "{kind}");
    }
}

#[test]
#[expect(unsafe_code, reason = "it maps a file")]
fn writes_to_a_dirty_mapped_page_are_noticed() {
    use nix::libc::{MAP_SHARED, PROT_WRITE, mmap, munmap};
    use std::os::fd::AsRawFd;

    for kind in ["ext4", "xfs"] {
        let disk = Disk::new(kind, 400);
        let world = World::within(&disk.path());
        fs::write(world.path("db/mapped"), [0; 4096]).unwrap();
        let file = File::options().read(true).write(true).open(world.path("db/mapped")).unwrap();
        // SAFETY: a new mapping of a file that has this length.
        let page = unsafe { mmap(std::ptr::null_mut(), 4096, PROT_WRITE, MAP_SHARED, file.as_raw_fd(), 0) };
        // SAFETY: the page stays mapped until the end of the loop.
        let write = |byte: u8| unsafe { page.cast::<u8>().write_volatile(byte) };
        let (mut mirror, stop) = (world.mirror(), Stop::default());
        write(1);
        settle();
        mirror.refresh(&world.sources, &stop).unwrap();
        for byte in [2, 3] {
            write(byte);
            std::thread::sleep(std::time::Duration::from_millis(20));
            mirror.capture(&world.sources, &stop, || ()).unwrap();
            assert_eq!(fs::read(mirror.path("db").join("mapped")).unwrap()[0], byte, "{kind}");
        }
        // SAFETY: nothing uses it any more.
        unsafe { munmap(page, 4096) };
    }
}

#[test]
fn holes_and_deep_trees_reach_mirror_and_replica() {
    let world = World::new();
    let sparse = File::create(world.path("db/sparse")).unwrap();
    sparse.write_all_at(&noise(1, 1 << 20), 1 << 39).unwrap();
    sparse.set_len(1 << 40).unwrap();
    let descend = |root: &std::path::Path, create: bool| {
        let mut cursor = Cursor::open(CWD, root).unwrap();
        for _ in 0..3000 {
            if create {
                mkdirat(&cursor, c"deep", Mode::RWXU).unwrap();
            }
            cursor.enter(c"deep").unwrap();
        }
        openat(&cursor, c"end", if create { OFlags::CREATE } else { OFlags::RDONLY }, Mode::RUSR).unwrap();
    };
    descend(&world.sources["wal"], true);
    let point = world.point();
    world.transfer(&point, Some("1"), crate::world::Fault::None).0.unwrap();
    for copy in [point, world.replica_roots()] {
        let found = copy["db"].join("sparse").metadata().unwrap();
        assert_eq!(found.len(), 1 << 40);
        assert!((2048..2200).contains(&found.blocks()), "{}", found.blocks());
        descend(&copy["wal"], false);
    }
    skep_files::remove(world.home.path()).unwrap();
}

#[test]
fn a_missed_deadline_thaws_and_spoils_nothing() {
    let world = World::new();
    fs::write(world.path("db/file"), "1").unwrap();
    world.point();
    fs::write(world.path("db/file"), "2").unwrap();
    let mut thawed = false;
    let late = world.mirror().capture(&world.sources, &Stop::default().at(Instant::now()), || thawed = true);
    assert!(thawed && matches!(late, Err(Error::Deadline)));
    assert_same(&describe(&world.point()), &describe(&world.sources), "after the deadline");
}

#[test]
fn a_mirror_is_not_trusted_after_a_power_cut() {
    let (world, disk) = (World::new(), Disk::new("ext4", 100));
    fs::write(world.path("db/file"), noise(1, 100_000)).unwrap();
    let (directory, stop) = (disk.path().join("mirror"), Stop::default());
    Mirror::open(&directory).unwrap().refresh(&world.sources, &stop).unwrap();
    rustix::fs::syncfs(File::open(&directory).unwrap()).unwrap();
    fs::write(world.path("db/file"), noise(2, 100_000)).unwrap();
    settle();
    Mirror::open(&directory).unwrap().refresh(&world.sources, &stop).unwrap();
    // The listing reaches the disk, and the data does not.
    File::open(directory.join("listing")).unwrap().sync_all().unwrap();
    disk.cut_power();
    let mut mirror = Mirror::open(&directory).unwrap();
    mirror.capture(&world.sources, &stop, || ()).unwrap();
    assert_same(&describe(&roots(|tree| mirror.path(tree))), &describe(&world.sources), "after the cut");
}

#[test]
fn a_mirror_without_room_frees_what_it_had() {
    let disk = Disk::new("ext4", 100);
    let world = World::within(&disk.path());
    fs::write(world.path("db/first"), noise(1, 10 << 20)).unwrap();
    world.point();
    fs::write(world.path("db/second"), noise(2, 30 << 20)).unwrap();
    let before = free_bytes(&disk.path());
    let error = world.mirror().refresh(&world.sources, &Stop::default()).unwrap_err();
    assert!(error.to_string().contains("it needs 30 MiB, 16 MiB must stay free"), "{error}");
    assert!(free_bytes(&disk.path()) >= before + (9 << 20));
    fs::remove_file(world.path("db/second")).unwrap();
    assert_same(&describe(&world.point()), &describe(&world.sources), "with room again");
}

/// What this thread has read so far; see proc_pid_io(5).
fn bytes_read() -> usize {
    let counters = fs::read_to_string("/proc/thread-self/io").unwrap();
    counters.lines().find_map(|line| line.strip_prefix("rchar: ")).unwrap().parse().unwrap()
}

#[test]
fn the_last_pass_reads_a_changed_file_once_and_not_its_copy() {
    // Too little for a second thread.
    const SIZE: usize = 2 << 20;
    let disk = Disk::new("ext4", 100);
    let world = World::within(&disk.path());
    fs::write(world.path("db/table"), noise(1, SIZE)).unwrap();
    world.point();
    File::options().write(true).open(world.path("db/table")).unwrap().write_all_at(b"row", 70_000).unwrap();
    let (mut mirror, before, mut read) = (world.mirror(), bytes_read(), 0);
    mirror.capture(&world.sources, &Stop::default(), || read = bytes_read() - before).unwrap();
    assert!((SIZE..SIZE + SIZE / 100).contains(&read), "{read}");
    assert_same(&describe(&roots(|tree| mirror.path(tree))), &describe(&world.sources), "after one read");
    fs::remove_file(world.path("db/table")).unwrap();
    world.point();
    assert_eq!(fs::read_dir(world.path("mirror/hashes")).unwrap().count(), 0);
}

/// Random content never returns, so only this shows a hash that has outlived its block.
#[test]
fn content_that_returns_is_copied_again() {
    use rustix::fs::{FallocateFlags, fallocate};

    const HOLE: FallocateFlags = FallocateFlags::PUNCH_HOLE.union(FallocateFlags::KEEP_SIZE);
    let changes: [fn(&File); 6] = [
        |file| file.set_len(200_000).unwrap(),
        |file| file.set_len(10).unwrap(),
        |file| fallocate(file, HOLE, 20_480, 4096).unwrap(),
        |file| fallocate(file, HOLE, 20_480, 300_000).unwrap(),
        |file| file.write_all_at(b"other", 70_000).unwrap(),
        |file| {
            let modified = file.metadata().unwrap().modified().unwrap();
            file.write_all_at(b"other", 70_000).and_then(|()| file.set_modified(modified)).unwrap();
        },
    ];
    for kind in ["ext4", "xfs"] {
        let disk = Disk::new(kind, 400);
        let world = World::within(&disk.path());
        let (file, content) = (File::create(world.path("db/table")).unwrap(), noise(1, 600_000));
        file.write_all_at(&content, 0).unwrap();
        world.point();
        for (number, change) in changes.iter().enumerate() {
            change(&file);
            assert_same(&describe(&world.point()), &describe(&world.sources), (kind, number, "changed"));
            file.write_all_at(&content, 0).unwrap();
            assert_same(&describe(&world.point()), &describe(&world.sources), (kind, number, "returned"));
        }
    }
}

#[test]
fn files_that_threads_share_are_exact_also_after_a_missed_deadline() {
    let world = World::new();
    let names: Vec<_> = (0..70).map(|number| world.path(&format!("db/{number}"))).collect();
    let versions = [noise(1, 300_000), noise(2, 140_000)];
    let write = |version: usize| names.iter().for_each(|name| fs::write(name, &versions[version]).unwrap());
    let mut mirror = world.mirror();
    for milliseconds in [60_000, 2, 10, 50] {
        write(1);
        let deadline = Instant::now() + std::time::Duration::from_millis(milliseconds);
        let hurried = mirror.capture(&world.sources, &Stop::default().at(deadline), || ());
        assert!(matches!(hurried, Ok(()) | Err(Error::Deadline)), "{hurried:?}");
        write(0);
        mirror.capture(&world.sources, &Stop::default(), || ()).unwrap();
        assert_same(&describe(&roots(|tree| mirror.path(tree))), &describe(&world.sources), milliseconds);
    }
}
