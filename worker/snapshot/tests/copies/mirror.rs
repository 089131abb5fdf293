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
