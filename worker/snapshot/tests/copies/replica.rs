//! What a transfer sends, and what is left when it fails.

use std::fs::{self, File};
use std::os::unix::fs::FileExt;
use std::path::Path;

use rustix::fs::{IFlags, ioctl_getflags, ioctl_setflags};
use skep_snapshot::{Error, Offer, Progress, Replica, Stop};

use crate::disk::{Disk, free_bytes};
use crate::world::{Fault, TREES, World, assert_same, describe, noise, settle};

fn patch(path: &Path, offset: u64) {
    File::options().write(true).open(path).unwrap().write_all_at(b"changed", offset).unwrap();
}

/// The size of the files that the sender has to read.
fn read_bytes(world: &World, label: &str) -> u64 {
    let ((ours, theirs), progress) = (std::os::unix::net::UnixStream::pair().unwrap(), Progress::default());
    std::thread::scope(|scope| {
        scope.spawn(|| {
            Replica::receive(&world.replica, &TREES.map(String::from), theirs, &Stop::default(), |_| Ok(()))
                .unwrap()
        });
        let offer = Offer { sources: &world.sources, label: Some(label), note: b"" };
        skep_snapshot::send(offer, ours, &progress, &Stop::default()).unwrap();
    });
    progress.done_bytes.into_inner()
}

#[test]
fn only_changed_blocks_are_sent_even_after_a_rename() {
    let world = World::new();
    fs::write(world.path("db/table"), noise(1, 40 << 20)).unwrap();
    fs::write(world.path("wal/1"), noise(2, 1 << 20)).unwrap();
    assert!(world.send(None).sent_bytes > 41 << 20);
    assert_eq!(world.label(), None);
    patch(&world.path("db/table"), 5);
    patch(&world.path("db/table"), 30 << 20);
    fs::rename(world.path("wal/1"), world.path("wal/2")).unwrap();
    let sent = world.send(Some("1"));
    assert_eq!((sent.size_bytes, sent.sent_bytes / (16 << 10)), (41 << 20, 2));
    assert_same(&describe(&world.replica_roots()), &describe(&world.sources), "patched");
}

#[test]
fn a_live_pass_leaves_a_whole_copy_and_spares_the_last_one_its_reads() {
    let world = World::new();
    fs::write(world.path("db/quiet"), noise(1, 1 << 20)).unwrap();
    fs::write(world.path("db/busy"), noise(2, 1000)).unwrap();
    world.transfer(&world.point(), Some("1"), Fault::None).0.unwrap();
    let first = describe(&world.sources);
    patch(&world.path("db/busy"), 0);
    settle();
    world.send(None);
    assert_eq!(world.label().unwrap(), "1");
    assert_same(&describe(&world.replica_roots()), &first, "after the live pass");
    assert_eq!((read_bytes(&world, "2"), read_bytes(&world, "3")), (1000, 0));
    assert_same(&describe(&world.replica_roots()), &describe(&world.sources), "after the last pass");
}

#[test]
fn what_was_confirmed_or_committed_survives_a_power_cut() {
    for kind in ["ext4", "xfs"] {
        let (mut world, disk) = (World::new(), Disk::new(kind, 400));
        world.replica = disk.path().join("replicas/key");
        for name in ["db/a", "db/b", "wal/c"] {
            fs::write(world.path(name), noise(1, 400_000)).unwrap();
        }
        world.send(Some("1"));
        disk.cut_power();
        assert_eq!(world.label().unwrap(), "1");
        assert_same(&describe(&world.replica_roots()), &describe(&world.sources), kind);

        patch(&world.path("db/a"), 0);
        patch(&world.path("wal/c"), 0);
        fs::rename(world.path("db/b"), world.path("db/renamed")).unwrap();
        fs::write(world.path("wal/new"), "new").unwrap();
        // The first tree gets its changes, and the second one refuses them.
        let set_immutable = |on| {
            let directory = File::open(&world.replica_roots()["wal"]).unwrap();
            let mut flags = ioctl_getflags(&directory).unwrap();
            flags.set(IFlags::IMMUTABLE, on);
            ioctl_setflags(&directory, flags).unwrap();
        };
        set_immutable(true);
        assert!(matches!(world.transfer(&world.sources, Some("2"), Fault::None).0, Err(Error::Peer(_))));
        disk.cut_power();
        assert!(Replica::open(&world.replica).is_err(), "half a copy is not offered");
        set_immutable(false);
        assert_eq!(world.label().unwrap(), "2");
        assert_same(&describe(&world.replica_roots()), &describe(&world.sources), kind);
    }
}

#[test]
fn a_receiver_without_room_says_so_and_keeps_its_copy() {
    let (mut world, disk) = (World::new(), Disk::new("ext4", 100));
    world.replica = disk.path().join("replica");
    fs::write(world.path("db/table"), noise(1, 40 << 20)).unwrap();
    world.send(Some("1"));
    let (first, free) = (describe(&world.sources), free_bytes(&disk.path()));
    // A new file is refused at once, and changes when their journal has grown.
    for name in ["db/other", "db/table"] {
        fs::write(world.path(name), noise(2, 40 << 20)).unwrap();
        let error = world.transfer(&world.sources, Some("2"), Fault::None).0.unwrap_err().to_string();
        assert!(error.starts_with("the other node says: no room for the copy"), "{error}");
        assert!(free_bytes(&disk.path()) + (1 << 20) > free);
        fs::remove_file(world.path(name)).unwrap();
    }
    assert_eq!(world.label().unwrap(), "1");
    assert_same(&describe(&world.replica_roots()), &first, "after the refusals");
}

#[test]
fn wrong_trees_wrong_data_and_the_senders_errors_end_a_transfer() {
    let world = World::new();
    fs::write(world.path("db/file"), noise(1, 100_000)).unwrap();
    let errors = |name: &str, path: &str, fault| {
        let mut sources = world.sources.clone();
        sources.insert(name.into(), world.path(path));
        let (sent, received) = world.transfer(&sources, Some("1"), fault);
        let [sent, received] = [sent.unwrap_err(), received.unwrap_err()].map(|error| error.to_string());
        assert!(sent.ends_with(&received) || received.ends_with(&sent), "{sent} / {received}");
        received
    };
    assert!(errors("other", "db", Fault::None).ends_with("exactly the volumes db, wal"));
    assert!(errors("../out", "db", Fault::None).ends_with("a name that no file can have"));
    assert!(errors("db", "missing", Fault::None).starts_with("the other node says: cannot read"));
    assert!(errors("db", "db", Fault::Flip(50_000, 1)).contains("db/file does not have the sender's hash"));
    assert_eq!(world.label(), None);
}

#[test]
fn a_damaged_replica_is_not_whole_until_the_next_transfer() {
    let world = World::new();
    fs::create_dir(world.path("db/directory")).unwrap();
    fs::write(world.path("db/directory/file"), noise(1, 400_000)).unwrap();
    world.send(Some("1"));
    for part in ["trees/db/directory", "hashes", "state"] {
        skep_files::remove(world.replica.join(part)).unwrap();
        let is_whole = matches!(Replica::open(&world.replica).unwrap().whole(), Ok(Some(_)));
        assert_eq!(is_whole, part == "hashes");
        world.send(Some(part));
        assert_same(&describe(&world.replica_roots()), &describe(&world.sources), part);
    }
}
