//! Tests which volumes a backup reads, what it costs, and what happens when their target changes.

use std::time::Duration;

use skep_model::{
    BackupPlace, BackupTarget, Change, Mount, ObjectKey, OrderReport, Retention, ServiceSpec, SnapshotCost,
    Timestamp, VolumeGroup, VolumePolicy, VolumeStep,
};

use super::fixture::World;
use super::groups_test::{copies, hourly};
use super::volumes_test::db;
use crate::groups::{Request, protection, requested, unsaved_data};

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

#[test]
fn copies_go_on_during_a_long_backup() {
    let mut world = World::with_generations(&["data"], VolumePolicy { copies: 1, ..hourly() });
    world.order_ends("");
    world.wait(MINUTE / 2);
    world.wait(MINUTE / 2);
    assert!(world.step() == Some((VolumeStep::Backup, 1)) && world.group().extra_copy.is_none());
    for _ in 0..3 {
        world.wait(MINUTE);
        assert_eq!(world.duties_of(1).orders.len(), 2);
        world.order_ends_with(OrderReport::default());
        assert_eq!(
            (world.group().copies[0].taken_at, world.step()),
            (world.now, Some((VolumeStep::Backup, 1)))
        );
    }
    world.wait(MINUTE);
    world.request(Request::Move(None)).unwrap();
    assert_eq!(world.duties_of(1).orders.len(), 1);
}

fn after_snapshot(policy: VolumePolicy, cost: SnapshotCost) -> World {
    let mut world = World::with_generations(&["data"], policy);
    world.order_ends_with(OrderReport { cost: Some(cost), ..OrderReport::default() });
    world
}

#[test]
fn long_freezes_make_copies_rarer_unless_the_user_relies_on_their_period() {
    let insisting = VolumePolicy { every: Some(MINUTE), ..copies(1, false) };
    for (policy, minutes, said) in
        [(copies(1, false), 2, "less often"), (insisting, 1, "2 %"), (copies(1, true), 1, "2 %")]
    {
        let mut world = after_snapshot(policy, SnapshotCost { frozen_ms: 2400, ..SnapshotCost::default() });
        assert!(world.volume_problems().contains(said));
        world.wait(minutes * MINUTE - MINUTE / 60);
        assert_eq!(world.step(), None);
        world.wait(MINUTE / 60);
        assert_eq!(world.step(), Some((VolumeStep::Copy, 1)));
    }
}

#[test]
fn the_limits_of_snapshots_are_reported_before_they_are_reached() {
    let problems = |frozen_ms, free_bytes| {
        after_snapshot(copies(1, false), SnapshotCost { frozen_ms, used_bytes: 100, free_bytes })
            .volume_problems()
    };
    assert_eq!(problems(1200, 50), "[]");
    assert!(
        problems(2501, 50).contains("half of freeze_limit")
            && problems(1, 49).contains("running out of room")
    );
}

#[test]
fn a_dump_needs_no_snapshot_and_is_never_put_in_place_of_the_files() {
    let mut policy = hourly();
    policy.backup.as_mut().unwrap().command = vec!["pg_dump".into()];
    let mut world = World::with_generations(&["data"], policy);
    world.wait(MINUTE);
    let order = world.group().order.clone().unwrap();
    assert!(order.backups[0].is_dump() && order.volumes.is_empty() && order.data[0].id.is_known());
    world.order_ends("");
    world.remove_node(1);
    world.work();
    assert!(world.view().volume_groups().all(|group| group.operation.is_none()));
    assert!(world.running() == 0 && world.request(Request::Recover).is_err());
}

#[test]
fn the_backup_of_a_service_covers_all_its_directories_and_names_the_rest() {
    let policy = VolumePolicy { volume: VolumePolicy::ALL_DATA.into(), ..hourly() };
    let mut world = World::with_generations(&["data", "file", "media"], policy);
    world.change_node(1, |node| node.description.data.as_mut().unwrap().volumes[1].is_file = true);
    world.wait(MINUTE);
    assert_eq!(world.group().order.as_ref().unwrap().volumes, ["data", "media"]);
    assert!(matches!(&unsaved_data(&world.view())[..], [only] if only.cause.contains("single file")));
}

#[test]
fn unsaved_data_is_named_only_beside_an_empty_backup() {
    let mut world = World::with_generations(&["data", "real"], hourly());
    for (empty, named) in [(vec!["data".into()], true), (Vec::new(), false)] {
        world.wait(60 * MINUTE);
        world.order_ends_with(OrderReport { empty, ..OrderReport::default() });
        assert_eq!(unsaved_data(&world.view()).iter().any(|it| it.failed.contains("data in real")), named);
    }
}

#[test]
fn of_two_backups_for_a_shared_volume_the_one_with_a_command_applies_and_the_other_is_named() {
    let mut policy = VolumePolicy { volume: VolumePolicy::ALL_DATA.into(), ..hourly() };
    let mut world = World::with_generations(&["data"], policy.clone());
    policy.backup.as_mut().unwrap().before = vec!["sync".into()];
    world
        .deploy_as(78, ServiceSpec { name: "second".into(), volume_policies: vec![policy], ..db("data", 1) });
    world.work();
    world.wait(MINUTE);
    let order = world.group().order.clone().unwrap();
    assert!(order.before == ["sync"] && order.backups[0].runs_in == ["second"]);
    assert!(world.volume_problems().contains("shares the volume with second"));
}

#[test]
fn the_command_of_a_volume_may_run_in_a_global_service_of_its_stack() {
    let (mut world, mut policy) = (World::with_generations(&["data"], hourly()), hourly());
    policy.backup.as_mut().unwrap().before = vec!["sync".into()];
    let mut spec = db("data", 1);
    spec.labels.insert(skep_model::STACK_LABEL.into(), "shop".into());
    world.deploy(ServiceSpec { volume_policies: vec![policy], ..spec.clone() });
    world.deploy_as(78, ServiceSpec { name: "agent".into(), mode: skep_model::ServiceMode::Global, ..spec });
    world.work();
    world.wait(MINUTE);
    assert!(world.group().order.as_ref().unwrap().backups[0].runs_in.contains(&"agent".into()));
}

#[test]
fn damage_that_a_restore_into_a_new_volume_finds_counts_against_the_original() {
    let mut world = World::protected(Some(hourly()));
    world.request(Request::Backup(String::new())).unwrap();
    let saved = world.group().order.clone().unwrap().backups.remove(0);
    world.go_to(None);
    let (original, at) = (world.group().id, world.group().volumes[0].backup.succeeded_at);
    let place = BackupPlace { volume: "trial".into(), until: at, ..saved.clone() };
    let request =
        Request::Restore { place: place.into(), at, others: Vec::new(), found: Vec::new(), to: None };
    world.write(requested(&world.view(), world.now, world.group().node, "trial", &request).unwrap().0);

    let mut trial = VolumeGroup::clone(&world.group());
    let failures = [(saved.repository, "a pack is damaged".to_owned())].into();
    trial.order.as_mut().unwrap().report = OrderReport { failures, ..OrderReport::ended("damaged") };
    world.write(vec![Change::Update(trial.into())]);
    world.settle();
    let view = world.view();
    assert_eq!(view.volume_group(original).unwrap().volumes[0].backup.restorable_at(), Timestamp::NEVER);
    assert!(view.backup_target("s3").unwrap().verified.error.ends_with("a pack is damaged"));
}

#[test]
fn a_copy_on_a_removed_node_does_not_count() {
    let mut world = World::protected(Some(copies(1, false)));
    world.go_to(None);
    world.set_state(3, skep_model::NodeState::Down);
    world.remove_node(world.holders()[0]);
    let problems = world.volume_problems();
    assert!(
        problems.contains("a node with a copy was removed") && !problems.contains("newest"),
        "{problems}"
    );
    let refusal = world.request(Request::Failover { to: None, force: false }).unwrap_err();
    assert!(refusal.contains("has no copy on another node"), "{refusal}");
}
