//! Tests that slots follow the identity of their data, whatever happens to names and specs.

use std::time::Duration;

use skep_model::{
    Availability, BackupPlace, BackupTarget, Change, DataId, GroupVolume, KEEP_DATA_LABEL, Mount, MountKind,
    Node, NodeData, NodeId, NodeState, NodeVolume, ObjectKey, Service, ServiceId, ServiceMode, ServiceSpec,
    SlotPath, TaskState, VolumeGroup, VolumeGroupId, VolumeOrder, VolumePolicy, VolumeStep,
};

use super::fixture::{World, spec};
use super::groups_test::{copies, hourly};
use super::volumes_test::db;
use crate::groups::{Request, duties};
use crate::task_data;

const MINUTE: Duration = Duration::from_secs(60);

fn volume(name: &str, history: u64) -> NodeVolume {
    NodeVolume { name: name.into(), id: DataId { history, branch: 0 }, ..NodeVolume::default() }
}

pub(super) fn mounting(name: &str, volumes: &[&str], policy: Option<VolumePolicy>) -> ServiceSpec {
    let mut spec =
        ServiceSpec { name: name.into(), volume_policies: policy.into_iter().collect(), ..spec(1) };
    let mount =
        |name: &&str| Mount { target: format!("/{name}"), ..db(name, 1).task.container.mounts.remove(0) };
    spec.task.container.mounts = volumes.iter().map(mount).collect();
    spec
}

impl World {
    /// Three nodes that report identities.
    fn identified() -> Self {
        let mut world = Self::new(3);
        world.write(vec![Change::Create(BackupTarget::new("s3", "/backups").into())]);
        for id in 1..=3 {
            world.change_node(id.into(), |it| {
                (it.description.data, it.description.host_id) = (Some(NodeData::default()), id)
            });
        }
        world
    }

    /// The service runs on the first node, which has reported these volumes.
    pub(super) fn running_on(volumes: &[&str], policy: Option<VolumePolicy>) -> Self {
        let mut world = Self::identified();
        world.deploy(mounting("web", volumes, policy));
        world.work();
        world.change_node(1, |it| {
            volumes.iter().zip(1..).for_each(|(name, id)| it.description.put_volume(volume(name, id)))
        });
        world
    }

    fn reports(&mut self, node: u128, volume: NodeVolume) {
        self.change_node(node, |node| node.description.put_volume(volume));
    }

    pub(super) fn has_installed(&mut self, order: &VolumeOrder) {
        self.change_node(order.node.value(), |node| {
            for name in &order.volumes {
                if let Some(old) = node.description.remove_volume(name) {
                    node.description
                        .put_volume(NodeVolume { name: format!("{name}{}", order.suffix), ..old });
                }
                let id = order.data.iter().find(|it| it.name == *name).map(|it| it.id).unwrap_or_default();
                node.description.put_volume(NodeVolume { id, ..volume(name, 0) });
            }
        });
    }

    /// A host with the disk of this node joins as the fourth.
    fn join_again(&mut self, node: u128, host_id: u64) {
        let mut again = crate::placement::scheduler::fixture::node(4);
        again.description = self.view().node(NodeId::new(node)).unwrap().description.clone();
        again.description.host_id = host_id;
        self.wait(MINUTE);
        self.write(vec![Change::Create(again.into())]);
    }

    fn crash(&mut self) {
        self.report(TaskState::Failed, |task| task.status.state == TaskState::Running);
    }

    fn assert_recovered(&mut self) {
        if self.step().is_none() && self.view().node(self.group().node).is_none() {
            self.request(Request::Recover).unwrap();
        }
        self.go_to(None);
        self.work();
        assert!(matches!(self.homes()[..], [2 | 3]) && self.warnings().is_empty(), "{:?}", self.group());
        assert_eq!(self.view().volumes_named("data", None).next().unwrap().data.history, 1);
    }
}

#[test]
fn a_slot_starts_on_other_data_only_after_its_own_was_removed() {
    let mut world = World::running_on(&["data"], None);
    let view = world.view();
    assert_eq!(task_data(&view, view.tasks().next().unwrap()).volumes[0].id.history, 1);
    world.reports(1, volume("data", 9));
    world.crash();
    assert!(world.waits_for("the data of volume data is missing on host1"));
    world.change_node(1, |it| it.description.data.as_mut().unwrap().removed.push(volume("", 1).id));
    assert_eq!((world.homes(), world.view().volumes().next().unwrap().data.history), (vec![1], 9));
}

#[test]
fn a_first_task_that_was_rejected_binds_nothing() {
    let mut world = World::identified();
    world.deploy(db("data", 1));
    world.change_node(1, |node| node.spec.availability = Availability::Pause);
    world.report(TaskState::Rejected, |_| true);
    assert_eq!(world.homes(), [2]);
}

#[test]
fn a_copy_serves_after_a_mount_was_removed_and_the_service_was_renamed_without_its_policy() {
    let mut world = World::running_on(&["data", "up"], Some(copies(1, false)));
    world.go_to(None);
    world.deploy(mounting("web", &["data"], Some(copies(1, false))));
    world.work();
    world.set_state(1, NodeState::Down);
    world.remove_service();
    world.remove_node(1);
    world.deploy_as(78, mounting("renamed", &["data"], None));
    world.assert_recovered();
}

#[test]
fn a_new_mount_leaves_the_copy_usable_for_the_old_one() {
    let mut world = World::running_on(&["data"], Some(copies(1, false)));
    world.go_to(None);
    world.deploy(mounting("web", &["data", "up"], Some(copies(1, false))));
    world.work();
    world.reports(1, volume("up", 2));
    world.remove_node(1);
    world.request(Request::Recover).unwrap();
    world.go_to(None);
    assert!(world.waits_for("volume up is on host1, which was removed"));
    world.give_up(1, "up");
    world.assert_recovered();
}

#[test]
fn the_volume_of_a_slot_that_is_gone_makes_way_and_is_not_forgotten() {
    let mut world = World::running_on(&["data"], None);
    world.deploy(db("data", 3));
    world.work();
    (2..=3).for_each(|node| world.reports(node.into(), volume("data", node)));
    world.deploy(db("data", 1));
    world.work();
    world.request(Request::Move(Some(NodeId::new(2)))).unwrap();
    world.assert_recovered();
    world.deploy(db("data", 3));
    assert!(world.waits_for("its volume data was set aside on host2"));
    assert!(world.waits_for("the task then starts with the volume data that its node has"));
}

#[test]
fn the_first_backup_follows_the_deployment_and_a_recovery_does_not_undo_a_restore() {
    let mut world = World::running_on(&["data"], Some(hourly()));
    world.wait(MINUTE);
    let (first, good) = (world.group().order.clone().unwrap().backups.remove(0), world.now);
    assert!(first.is_first);
    world.go_to(None);
    world.wait(60 * MINUTE);
    let (ruined, old) = (world.now, world.group().volumes[0].data);
    world.go_to(None);
    let place = BackupPlace { history: 1, until: good, ..first };
    world
        .request(Request::Restore {
            place: place.into(),
            to: None,
            at: good,
            others: Vec::new(),
            found: Vec::new(),
        })
        .unwrap();
    world.go_to(None);
    world.remove_node(1);
    world.request(Request::Recover).unwrap();
    let place = world.group().order.clone().unwrap().backups.remove(0);
    let stranger = DataId { history: 2, ..old };
    let usable =
        [(old, good), (old, ruined), (stranger, good)].map(|(id, time)| place.rank(id, time).is_some());
    assert_eq!(usable, [true, false, false]);
    world.assert_recovered();
}

#[test]
fn a_move_waits_for_a_job() {
    let mut world = World::running_on(&["data"], None);
    let mode = ServiceMode::ReplicatedJob { max_concurrent: 1, total_completions: 1 };
    world.deploy_as(78, ServiceSpec { mode, ..mounting("job", &["data"], None) }.normalized());
    world.work();
    world.request(Request::Move(None)).unwrap();
    world.order_ends("");
    world.work();
    assert_eq!((world.step(), world.running()), (Some((VolumeStep::Stop, 1)), 2));
    world.report(TaskState::Complete, |task| task.service.value() == 78);
    world.go_to(None);
    assert_eq!(world.count(|task| task.service.value() == 78), 1);
}

#[test]
fn services_that_a_third_connects_get_one_node_that_fits_all() {
    let mut world = World::identified();
    (1..=3).for_each(|id| world.change_node(id, |node| node.spec.availability = Availability::Pause));
    let mut nginx = mounting("nginx", &["media", "dist"], None);
    nginx.task.placement.constraints = vec!["node.hostname==host3".into()];
    for (id, spec) in
        [(1, mounting("backend", &["media"], None)), (2, mounting("frontend", &["dist"], None)), (3, nginx)]
    {
        world.deploy_as(id, spec);
    }
    let active = Vec::from_iter(
        world.view().nodes().map(|node| Node { spec: Default::default(), ..Node::clone(node) }),
    );
    world.write(active.into_iter().map(|node| Change::Update(node.into())).collect());
    world.settle();
    assert_eq!(world.homes(), [3, 3, 3]);
}

fn etcd(number: u64) -> ServiceSpec {
    let mut spec = mounting(&format!("etcd{number}"), &["data"], None);
    spec.task.placement.constraints = vec![format!("node.hostname==host{number}")];
    spec
}

fn two_pinned_services() -> World {
    let mut world = World::identified();
    for id in 1..=2 {
        world.deploy_as(id.into(), etcd(id));
        world.reports(id.into(), volume("data", id));
    }
    world
}

fn remove(world: &mut World, name: &str) {
    let view = world.view();
    let service = view.service_named(name).unwrap();
    world.write(vec![Change::Remove { key: ObjectKey::Service(service.id), version: service.meta.version }]);
    world.finish();
}

/// The history of the data to which the service's first slot is bound.
fn data_of(world: &World, service: &str) -> Option<u64> {
    world.view().slot_volume(service, 1, "data").map(|record| record.data.history)
}

#[test]
fn services_whose_constraints_exclude_each_other_have_a_volume_each() {
    assert_eq!(two_pinned_services().homes(), [1, 2]);
}

#[test]
fn a_service_that_has_lost_its_volume_does_not_take_that_of_a_removed_sibling() {
    let mut world = two_pinned_services();
    let node = Node::clone(world.view().node(NodeId::new(2)).unwrap());
    world.write(vec![Change::Remove { key: ObjectKey::Node(node.id), version: node.meta.version }]);
    world.finish();
    remove(&mut world, "etcd1");
    assert_eq!([data_of(&world, "etcd1"), data_of(&world, "etcd2")], [Some(1), Some(2)]);
}

#[test]
fn a_removed_service_keeps_its_volume_if_another_has_only_waited_for_it() {
    let mut world = two_pinned_services();
    remove(&mut world, "etcd2");
    world.deploy_as(9, etcd(9));
    remove(&mut world, "etcd1");
    remove(&mut world, "etcd9");
    assert_eq!(["etcd1", "etcd2", "etcd9"].map(|name| data_of(&world, name)), [Some(1), Some(2), None]);
}

#[test]
fn a_host_that_joins_again_is_recognised_but_its_clone_is_not() {
    for (host_id, home) in [(1, 4), (9, 0)] {
        let mut world = World::running_on(&["data"], None);
        world.join_again(1, host_id);
        world.set_state(1, NodeState::Down);
        assert_eq!(world.homes(), [home]);
    }
}

#[test]
fn a_host_that_joins_again_keeps_the_last_copy() {
    let mut world = World::running_on(&["data"], Some(copies(1, false)));
    world.go_to(None);
    let holder = world.holders()[0];
    world.set_state(1, NodeState::Down);
    world.join_again(holder, holder as u64);
    assert_eq!(duties(&world.view(), NodeId::new(4), |_, _| Default::default()).copies, [world.group().id]);
    world.set_state(holder, NodeState::Down);
    world.remove_node(holder);
    world.remove_node(1);
    world.request(Request::Recover).unwrap();
    world.go_to(None);
    assert_eq!((world.homes(), world.warnings()), (vec![4], vec![]));
}

#[test]
fn an_anonymous_volume_or_a_directory_holds_its_task_unless_it_is_dispensable() {
    let anonymous = ServiceSpec { labels: [(KEEP_DATA_LABEL.into(), "true".into())].into(), ..spec(1) };
    let mut bound = db("data", 1);
    let MountKind::Volume(mount) = &mut bound.task.container.mounts[0].kind else { panic!("a volume") };
    mount.options.insert("o".into(), "bind".into());
    let owner = SlotPath { service: "web".into(), slot: 1, target: "/data".into() };
    for (spec, owner) in [(anonymous, Some(owner)), (bound, None)] {
        for (dispensable, home) in [(true, 2), (false, 0)] {
            let mut world = World::identified();
            world.deploy(spec.clone());
            world.work();
            world.reports(1, NodeVolume { dispensable, owner: owner.clone(), ..volume("data", 1) });
            world.set_state(1, NodeState::Down);
            assert_eq!(world.homes(), [home], "{owner:?}");
        }
    }
}

#[test]
fn a_renamed_volume_keeps_its_copy() {
    let mut world =
        World::running_on(&["old"], Some(VolumePolicy { volume: "old".into(), ..copies(1, false) }));
    world.go_to(None);
    world.remove_service();
    world.work();
    world.change_node(1, |node| {
        node.description.remove_volume("old");
        node.description.put_volume(volume("data", 1));
    });
    assert_eq!((world.group().names(), world.holders().len()), (vec!["data".into()], 1));
    world.remove_node(1);
    world.deploy_as(78, db("data", 1));
    world.assert_recovered();
}

#[test]
fn services_that_take_over_a_volume_at_once_take_the_same() {
    let mut world = World::running_on(&["other"], None);
    world.deploy(db("data", 3));
    world.work();
    (1..=3).for_each(|node| world.reports(node.into(), volume("data", 10 + node)));
    world.remove_service();
    world.work();
    world.remove_node(1);
    let mut constrained = mounting("db", &["data"], None);
    let second = world.view().volumes().find(|it| it.slot == 2).unwrap().hostname.clone();
    constrained.task.placement.constraints = vec![format!("node.hostname!={second}")];
    let stack = [(78, constrained), (79, mounting("sidecar", &["data"], None))].map(|(id, spec)| {
        let (service, revision) = Service::new(ServiceId::new(id), spec.into(), world.now);
        [Change::Create(service.into()), Change::Create(revision.into())]
    });
    world.write(stack.concat());
    world.settle();
    let view = world.view();
    let homes = Vec::from_iter(view.volumes_mounted("data", Some(1)).map(|it| it.node));
    assert!(matches!(homes[..], [one, other] if one == other), "{homes:?}");
}

#[test]
fn a_volume_that_is_renamed_does_not_become_a_second_one_of_its_slot() {
    let mut world = World::running_on(&["old"], None);
    world.remove_service();
    world.work();
    let mut elsewhere = mounting("db", &["data"], None);
    elsewhere.task.placement.constraints = vec!["node.hostname==host2".into()];
    world.deploy_as(78, elsewhere);
    world.reports(2, volume("data", 2));
    world.change_node(1, |node| {
        node.description.remove_volume("old");
        node.description.put_volume(volume("data", 1));
    });
    world.deploy(mounting("web", &["data"], None));
    assert_eq!(world.homes(), [2, 2]);
}

#[test]
fn a_volume_has_one_group_after_its_host_has_joined_again() {
    let mut world = World::running_on(&["data"], Some(hourly()));
    world.wait(MINUTE);
    world.go_to(None);
    let old = world.group();
    world.join_again(1, 1);
    let mut twin = VolumeGroup::new(VolumeGroupId::new(5), NodeId::new(4), old.hostname.clone());
    twin.volumes.push(GroupVolume { backup: Default::default(), ..old.volumes[0].clone() });
    world.write(vec![Change::Create(twin.into())]);
    world.set_state(1, NodeState::Down);
    assert_eq!((world.view().volume_groups().count(), world.homes()), (1, vec![4]));
    assert_eq!(world.group().volumes[0].backup, old.volumes[0].backup);
}

#[test]
fn what_a_clone_has_of_a_volume_is_in_the_way_of_no_move() {
    let mut world = World::running_on(&["data"], None);
    world.reports(2, volume("data", 1));
    world.request(Request::Move(Some(NodeId::new(2)))).unwrap();
    world.assert_recovered();
    assert_eq!(
        world.view().node(NodeId::new(2)).unwrap().description.data.as_ref().unwrap().volumes.len(),
        2
    );
}

#[test]
fn a_refused_move_does_not_advise_removing_the_volume_that_was_to_move() {
    let mut world = World::running_on(&["data"], None);
    world.deploy(db("data", 2));
    world.work();
    let other = world.homes()[1];
    world.reports(other, volume("data", 2));
    let view = world.view();
    let first = view.slot_volume("web", 1, "data").unwrap();
    let unused = skep_model::Volume { service: "gone".into(), ..skep_model::Volume::clone(first) };
    let mut after = skep_store::Scratch::new(view.clone());
    after.apply([Change::Update(unused.into())]);
    let to = Request::Move(Some(NodeId::new(other)));
    let refusal = crate::groups::requested(&after.view(), world.now, first.node, "data", &to).unwrap_err();
    assert!(refusal.ends_with("that of web.2"), "{refusal}");
}

#[test]
fn a_directory_that_was_replaced_is_reported() {
    let mut world = World::running_on(&["data"], None);
    let directory = |history| NodeVolume { directory: "/srv/data".into(), ..volume("data", history) };
    world.reports(1, directory(1));
    world.change_node(1, |node| {
        node.description.put_volume(directory(9));
        node.description.data.as_mut().unwrap().removed.push(volume("", 1).id);
    });
    assert_eq!(
        world.warnings(),
        ["web.1 no longer has its data, unless you have copied it: /srv/data on host1 was replaced"]
    );
}

#[test]
fn a_volume_that_is_too_new_to_be_reported_is_not_looked_for_elsewhere() {
    let mut world = World::identified();
    world.wait(MINUTE);
    world.reports(1, volume(&format!("data{}move-1", skep_model::VolumeOperation::KEPT), 7));
    world.deploy(db("data", 1));
    world.work();
    world.reports(2, NodeVolume { id: DataId { history: 7, branch: 1 }, ..volume("data", 0) });
    assert_eq!(world.view().volumes().map(|it| it.node.value()).collect::<Vec<_>>(), [1]);
}

#[test]
fn a_host_that_joins_again_keeps_a_name_for_data_that_it_had_not_reported() {
    let mut world = World::running_on(&["data"], None);
    world.deploy(db("data", 2));
    world.work();
    let second = world.homes()[1];
    world.join_again(second, second as u64);
    world.reports(4, volume("data", 9));
    for replicas in [2, 1] {
        world.deploy(db("data", replicas));
        let refusal = world.request(Request::Move(Some(NodeId::new(4)))).unwrap_err();
        assert!(refusal.contains("has another volume data, that of web.2"), "{refusal}");
    }
}

#[test]
fn another_service_does_not_take_the_volume_of_a_host_that_has_just_joined_again() {
    let placed = |name, constraint: &str| {
        let mut spec = mounting(name, &["data"], None);
        spec.task.placement.constraints = vec![constraint.into()];
        spec
    };
    let mut world = World::running_on(&["data"], None);
    world.deploy(placed("web", "node.hostname==host2"));
    world.join_again(1, 1);
    world.change_node(1, |node| node.spec.availability = Availability::Pause);
    world.deploy_as(78, placed("other", "node.hostname==host1"));
    assert!(world.waits_for("volume data on host1 is that of web"));
}

#[test]
fn the_volume_of_a_job_gets_its_first_backup_after_the_run() {
    let mut world = World::identified();
    let mode = ServiceMode::ReplicatedJob { max_concurrent: 1, total_completions: 1 };
    world.deploy(ServiceSpec { mode, ..mounting("report", &["data"], Some(hourly())) });
    world.work();
    world.report(TaskState::Complete, |_| true);
    world.reports(1, volume("data", 1));
    world.wait(MINUTE);
    assert_eq!(world.step(), Some((VolumeStep::Backup, 1)));
}
