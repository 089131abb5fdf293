//! Random changes to trees, and the tests that follow them with a mirror and a replica.

use std::ffi::OsStr;
use std::fs::{self, File, Permissions};
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{FileExt, PermissionsExt, lchown, symlink};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use rand::rngs::SmallRng;
use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};
use rustix::fs::{
    CWD, FallocateFlags, FileType, Mode, XattrFlags, fallocate, lremovexattr, lsetxattr, mknodat,
};
use skep_snapshot::{Roots, Stop};

use crate::disk::Disk;
use crate::world::{Fault, TREES, World, assert_same, describe, noise, paths};

const NAMES: [&[u8]; 7] = [b"a", b"b", b"c", b"d", b"e f\n", b"\xff\xfe", b"..."];
/// `cap_net_raw=ep`.
const CAPABILITY: [u8; 20] = [1, 0, 0, 2, 0, 32, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];

/// An ACL that names one user.
fn acl(user: u32) -> Vec<u8> {
    let entries =
        [(1_u16, 7_u16, u32::MAX), (2, 5, user), (4, 5, u32::MAX), (16, 7, u32::MAX), (32, 0, u32::MAX)];
    let bytes = entries
        .map(|(tag, rights, id)| [&tag.to_le_bytes()[..], &rights.to_le_bytes(), &id.to_le_bytes()].concat());
    [2_u32.to_le_bytes().to_vec(), bytes.concat()].concat()
}

/// Tries some changes. Those that the kernel refuses are left out.
pub(crate) fn mutate(sources: &Roots, random: &mut SmallRng, count: usize) {
    for _ in 0..count {
        let all = paths(&sources[*TREES.choose(random).unwrap()]);
        let of_kind = |wanted: fn(&fs::Metadata) -> bool| -> Vec<&PathBuf> {
            all.iter().filter(|path| wanted(&path.symlink_metadata().unwrap())).collect()
        };
        let directory = *of_kind(fs::Metadata::is_dir).choose(random).unwrap();
        let name = directory.join(OsStr::from_bytes(NAMES.choose(random).unwrap()));
        let _ = match (random.random_range(0..10), of_kind(fs::Metadata::is_file).choose(random)) {
            (0..3, Some(file)) => change_content(file, random),
            (3..5, _) => change_attributes(all.choose(random).unwrap(), random),
            (_, _) => change_names(all[1..].choose(random).unwrap_or(&name), &name, random),
        };
    }
}

fn change_content(path: &Path, random: &mut SmallRng) -> io::Result<()> {
    let file = File::options().write(true).open(path)?;
    let modified = file.metadata()?.modified()?;
    let offset = random.random_range(0..500_000) & [!0, !0x3fff].choose(random).unwrap();
    match random.random_range(0..5) {
        0 => file.set_len(offset)?,
        1 => fallocate(&file, FallocateFlags::PUNCH_HOLE | FallocateFlags::KEEP_SIZE, offset / 2, 70_000)?,
        _ => file.write_all_at(&noise(random.random(), random.random_range(1..20_000)), offset)?,
    }
    if random.random() { file.set_modified(modified) } else { Ok(()) }
}

fn change_attributes(path: &Path, random: &mut SmallRng) -> io::Result<()> {
    let attributes = [
        ("user.a", noise(random.random(), 5)),
        ("trusted.b", Vec::new()),
        ("security.capability", CAPABILITY.to_vec()),
        ("system.posix_acl_access", acl(random.random_range(1..9))),
        ("system.posix_acl_default", acl(9)),
    ];
    let (name, value) = attributes.choose(random).unwrap();
    match random.random_range(0..5) {
        0 => lchown(path, Some(random.random_range(0..70_000)), Some(random.random_range(0..3))),
        1 if !path.is_symlink() => {
            fs::set_permissions(path, Permissions::from_mode(random.random_range(0..0o10000)))
        }
        2 => Ok(lremovexattr(path, *name)?),
        _ => Ok(lsetxattr(path, *name, value, XattrFlags::empty())?),
    }
}

fn change_names(existing: &Path, name: &Path, random: &mut SmallRng) -> io::Result<()> {
    if random.random_ratio(1, 6) {
        skep_files::remove(name)?;
    }
    match random.random_range(0..12) {
        0..3 => {
            let length = *[0, 10, 16_384, 300_000].choose(random).unwrap();
            File::create_new(name)?.write_all_at(&noise(random.random(), length), 0)
        }
        3..5 => fs::create_dir(name),
        5..7 => fs::rename(existing, name),
        7..9 => fs::hard_link(existing, name),
        9 => symlink([".", "a", "nowhere"].choose(random).unwrap(), name),
        10 => {
            let kinds = [FileType::Fifo, FileType::Socket, FileType::CharacterDevice, FileType::BlockDevice];
            // Major 240 is for local experiments, and has no driver.
            let device = rustix::fs::makedev(240, random.random_range(0..3));
            Ok(mknodat(CWD, name, *kinds.choose(random).unwrap(), Mode::RUSR, device)?)
        }
        _ => skep_files::remove(existing),
    }
}

/// `SKEP_TEST_SNAPSHOT_SEEDS=200` runs more.
fn seeds() -> std::ops::Range<u64> {
    0..std::env::var("SKEP_TEST_SNAPSHOT_SEEDS").map_or(3, |text| text.parse().unwrap())
}

fn follow(directory: &Path, seed: u64) {
    let (world, mut random) = (World::within(directory), SmallRng::seed_from_u64(seed));
    let (mut whole, mut usual_bytes) = (None, 1000);
    for round in 0..16 {
        let count = *[1, 5, 60].choose(&mut random).unwrap();
        mutate(&world.sources, &mut random, count);
        let (wanted, label) = (describe(&world.sources), round.to_string());
        if random.random_ratio(1, 8) {
            let _ = fs::remove_file(world.path("mirror/listing"));
        }
        let point = world.point();
        assert_same(&describe(&point), &wanted, ("mirror", seed, round));

        let sources = if random.random_ratio(1, 4) { &world.sources } else { &point };
        let label = random.random_ratio(3, 4).then_some(label);
        let fault =
            if random.random() { Fault::Crash(random.random_range(0..usual_bytes)) } else { Fault::None };
        let (sent, received) = world.transfer(sources, label.as_deref(), fault);
        assert!(matches!(fault, Fault::Crash(_)) || sent.is_ok(), "{sent:?} {received:?} {seed} {round}");
        if let Ok(sent) = sent {
            usual_bytes = sent.sent_bytes;
            whole = label.map(|label| (label, wanted)).or(whole);
        }
        assert_eq!(world.label().as_ref(), whole.as_ref().map(|(label, _)| label), "{seed} {round}");
        if let Some((_, wanted)) = &whole {
            assert_same(&describe(&world.replica_roots()), wanted, ("replica", seed, round));
        }
    }
}

#[test]
fn copies_follow_random_changes_and_crashes_on_ext4() {
    let disk = Disk::new("ext4", 300);
    seeds().for_each(|seed| follow(&disk.path(), seed));
}

#[test]
fn copies_follow_random_changes_and_crashes_with_reflinks() {
    let disk = Disk::new("xfs", 400);
    assert!(World::within(&disk.path()).mirror().has_reflinks());
    seeds().for_each(|seed| follow(&disk.path(), seed + 1000));
}

#[test]
fn live_passes_bear_any_change_and_the_last_one_is_exact() {
    for seed in seeds() {
        let (world, done) = (World::new(), AtomicBool::new(false));
        std::thread::scope(|scope| {
            scope.spawn(|| {
                mutate(&world.sources, &mut SmallRng::seed_from_u64(seed), 1500);
                done.store(true, Ordering::Relaxed);
            });
            while !done.load(Ordering::Relaxed) {
                world.mirror().refresh(&world.sources, &Stop::default()).unwrap();
                world.send(None);
            }
        });
        let (wanted, mut mirror) = (describe(&world.sources), world.mirror());
        mirror.capture(&world.sources, &Stop::default(), || ()).unwrap();
        assert_same(&describe(&crate::world::roots(|tree| mirror.path(tree))), &wanted, seed);
        world.send(Some("last"));
        assert_same(&describe(&world.replica_roots()), &wanted, seed);
    }
}

#[test]
fn a_garbled_stream_does_no_harm_outside_the_replica() {
    let (world, mut random) = (World::new(), SmallRng::seed_from_u64(7));
    mutate(&world.sources, &mut random, 40);
    let wanted = describe(&world.sources);
    for _ in 0..seeds().end * 40 {
        let fault = Fault::Flip(random.random_range(0..1500), 1 << random.random_range(0..8));
        let _ = world.transfer(&world.sources, Some("x"), fault);
        skep_files::remove(&world.replica).unwrap();
        assert_eq!(fs::read_dir(world.home.path()).unwrap().count(), TREES.len(), "{fault:?}");
    }
    assert_same(&describe(&world.sources), &wanted, "sources");
}
