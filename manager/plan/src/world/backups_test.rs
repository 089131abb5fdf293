//! Tests which volumes a backup reads, and what happens when their target changes.

use std::time::Duration;

use skep_model::{
    BackupTarget, Change, Mount, ObjectKey, Retention, ServiceSpec, Timestamp, VolumePolicy, VolumeStep,
};

use super::fixture::World;
use super::groups_test::hourly;
use super::volumes_test::db;
use crate::groups::{Request, protection};

const MINUTE: Duration = Duration::from_secs(60);

/// The volume has a backup in `s3`, and the swarm has the target `new` too.
fn with_two_targets() -> World {
    let mut world = World::protected(Some(hourly()));
    world.request(Request::Backup(String::new())).unwrap();
    world.order_ends("");
    world.wait(MINUTE);
    world.write(vec![Change::Create(BackupTarget::new("new", "/new").into())]);
    world.settle();
    assert_eq!(world.step(), None);
    world
}

fn ordered_target(world: &World) -> String {
    world.group().order.as_ref().unwrap().backups[0].target.clone()
}

fn backed_up_at(world: &World) -> Timestamp {
    let group = world.group();
    protection(&world.view(), world.now, &group, &group.volumes[0]).backed_up_at
}

#[test]
fn a_backup_in_a_removed_target_does_not_count_and_another_is_made_at_once() {
    let mut world = with_two_targets();
    let old = BackupTarget::clone(world.view().backup_target("s3").unwrap());
    world.write(vec![Change::Remove { key: ObjectKey::BackupTarget(old.id), version: old.meta.version }]);
    world.settle();
    assert_eq!((ordered_target(&world).as_str(), backed_up_at(&world)), ("new", Timestamp::NEVER));
    world.order_ends("the target is full");
    assert!(world.step().is_none() && world.volume_problems().contains("in the removed target s3"));
    world.wait(MINUTE);
    world.order_ends("");
    assert_eq!((world.step(), backed_up_at(&world)), (None, world.now));
}

#[test]
fn a_volume_that_gets_another_target_is_saved_there_at_once() {
    let (mut world, mut policy) = (with_two_targets(), hourly());
    policy.backup.as_mut().unwrap().target = "new".into();
    world.deploy(ServiceSpec { volume_policies: vec![policy], ..db("data", 1) });
    world.work();
    assert_eq!(ordered_target(&world), "new");
    assert_ne!(backed_up_at(&world), Timestamp::NEVER, "the old target can still be read");
}

#[test]
fn the_backup_that_follows_one_to_another_target_removes_no_others() {
    let mut world = with_two_targets();
    world.request(Request::Backup("new".into())).unwrap();
    for (minutes, keep) in [(1, Retention::ALL), (60, Retention::default())] {
        world.order_ends("");
        assert_eq!(world.step(), None);
        world.wait(minutes * MINUTE);
        let place = world.group().order.as_ref().unwrap().backups[0].clone();
        assert_eq!((place.target.as_str(), place.keep), ("s3", Some(keep)));
    }
}

#[test]
fn a_snapshot_has_only_the_volumes_that_are_saved_or_copied() {
    for (copies, expected) in [(0, &["data"][..]), (1, &["data", "media"])] {
        let mut world = World::protected(None);
        let mut spec =
            ServiceSpec { volume_policies: vec![VolumePolicy { copies, ..hourly() }], ..db("data", 1) };
        let media = Mount { target: "/media".into(), ..db("media", 1).task.container.mounts[0].clone() };
        spec.task.container.mounts.push(media);
        world.deploy(spec);
        world.work();
        world.change_node(3, |node| node.description.volumes = vec!["data".into(), "media".into()]);
        world.request(Request::Backup(String::new())).unwrap();
        world.go_to(Some(VolumeStep::Backup));
        assert_eq!(world.group().order.as_ref().unwrap().volumes, expected);
    }
}
