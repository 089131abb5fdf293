//! Tests that a slot stays with its data, and that a volume has one writer.

use std::time::Duration;

use skep_model::{
    Availability, Change, Mount, MountKind, NodeId, NodeState, ObjectKey, ServiceMode, ServiceSpec,
    TaskState, VolumeMount,
};

use super::fixture::{World, is_to_run, spec};
use crate::groups::{Request, requested};
use crate::{readopt_tasks, split_volumes};

pub(super) fn db(volume: &str, replicas: u64) -> ServiceSpec {
    let mut spec = spec(replicas);
    let kind = MountKind::Volume(VolumeMount { name: volume.into(), ..VolumeMount::default() });
    spec.task.container.mounts = vec![Mount { target: "/data".into(), kind, read_only: false }];
    spec
}

impl World {
    /// Three nodes. The service runs on the last one, which has reported its volume `data`.
    pub(super) fn with_data() -> Self {
        let mut world = Self::new(3);
        (1..=2).for_each(|id| world.change_node(id, |node| node.spec.availability = Availability::Pause));
        world.deploy(db("data", 1));
        world.work();
        world.has(3, "data");
        (1..=2).for_each(|id| world.change_node(id, |node| node.spec.availability = Availability::Active));
        world
    }

    fn has(&mut self, node: u128, volume: &str) {
        self.change_node(node, |node| node.description.volumes = vec![volume.into()]);
    }

    /// The node of each wanted task in the order of slots; 0 while it has none.
    pub(super) fn homes(&self) -> Vec<u128> {
        let view = self.view();
        let tasks = view.services().flat_map(|service| view.wanted_tasks(service.id));
        tasks.map(|task| task.node.filter(|_| task.is_assigned()).map_or(0, NodeId::value)).collect()
    }

    pub(super) fn waits_for(&self, text: &str) -> bool {
        self.count(|task| task.is_wanted() && task.status.error_text().contains(text)) == 1
    }

    pub(super) fn remove_service(&mut self) {
        let service = self.service();
        self.write(vec![Change::Remove {
            key: ObjectKey::Service(service.id),
            version: service.meta.version,
        }]);
        self.settle();
    }

    /// `skep volume rm --force`.
    pub(super) fn give_up(&mut self, node: u128, volume: &str) {
        self.write(requested(&self.view(), self.now, NodeId::new(node), volume, &Request::GiveUp).unwrap().0);
        self.settle();
    }

    pub(super) fn warnings(&self) -> Vec<String> {
        self.view().volumes().filter_map(|record| record.warning()).collect()
    }
}

#[test]
fn nothing_starts_on_a_volume_while_its_last_writer_stops() {
    let ways: [fn(&mut World); 3] = [
        |world| [0, 1].into_iter().for_each(|count| _ = world.deploy(db("data", count))),
        |world| {
            world.remove_service();
            world.deploy_as(78, ServiceSpec { name: "renamed".into(), ..db("data", 1) });
        },
        |world| {
            for force_update in 1..=2 {
                let mut spec = db("data", 1);
                spec.task.force_update = force_update;
                world.deploy(spec);
            }
        },
    ];
    for (number, way) in ways.into_iter().enumerate() {
        let mut world = World::with_data();
        way(&mut world);
        world.wait(Duration::from_secs(3600));
        assert_eq!(world.count(|task| task.is_assigned() && is_to_run(task)), 0, "way {number}");
        world.work();
        assert_eq!((world.running(), world.homes()), (1, vec![3]), "way {number}");
    }
}

#[test]
fn a_service_returns_to_the_copy_that_it_wrote_last_under_any_name() {
    let mut world = World::with_data();
    world.has(1, "data");
    for (id, name) in [(78, "web"), (79, "renamed")] {
        world.remove_service();
        world.work();
        world.wait(Duration::from_secs(3600));
        world.deploy_as(id, ServiceSpec { name: name.into(), ..db("data", 1) });
        assert_eq!(world.homes(), [3], "{name}");
    }
    assert_eq!(world.view().volumes().count(), 1, "the record of the old name is taken over");
}

#[test]
fn a_successor_that_never_started_does_not_hide_an_unreported_volume() {
    let mut world = World::new(3);
    (1..=2).for_each(|id| world.change_node(id, |node| node.spec.availability = Availability::Pause));
    world.deploy(db("data", 1));
    world.work();
    (1..=2).for_each(|id| world.change_node(id, |node| node.spec.availability = Availability::Active));
    // The node is out of touch from here on.
    let mut updated = db("data", 1);
    updated.task.force_update = 1;
    world.deploy(updated);
    world.remove_service();
    world.wait(Duration::from_secs(10));
    world.deploy_as(78, db("data", 1));
    assert_eq!(world.homes(), [0], "it waits for the old task to end");
    world.work();
    assert_eq!(world.homes(), [3]);
}

#[test]
fn a_node_that_has_not_reported_to_a_new_leader_may_have_the_data() {
    let mut world = World::new(3);
    (1..=2).for_each(|id| world.change_node(id, |node| node.spec.availability = Availability::Pause));
    world.deploy(db("data", 1));
    world.change_node(3, |node| node.status.state = NodeState::Unknown);
    (1..=2).for_each(|id| world.change_node(id, |node| node.spec.availability = Availability::Active));
    world.change_node(3, |node| node.spec.availability = Availability::Drain);
    assert_eq!(world.homes(), [0]);
    world.change_node(3, |node| node.status.state = NodeState::Down);
    assert_eq!(world.homes(), [0], "the task may have written before the node could say so");
}

#[test]
fn volumes_with_a_template_in_their_name_hold_their_slots() {
    let mut world = World::new(3);
    world.deploy(db("t-{{.Task.Slot}}", 3));
    world.work();
    let before = world.homes();
    before.iter().zip(1..).for_each(|(node, slot)| world.has(*node, &format!("t-{slot}")));
    world.deploy(db("t-{{.Task.Slot}}", 0));
    world.work();
    world.change_node(before[0], |node| node.status.state = NodeState::Down);
    world.wait(Duration::from_secs(3600));
    world.deploy(db("t-{{.Task.Slot}}", 3));
    assert_eq!(world.homes(), [0, before[1], before[2]]);
}

#[test]
fn a_task_waits_for_a_dead_node_until_its_data_is_given_up_by_name() {
    let mut world = World::with_data();
    world.change_node(3, |node| {
        (node.spec.availability, node.status.state) = (Availability::Drain, NodeState::Down)
    });
    world.work();
    assert!(world.waits_for("volume data is on host3, which is down") && world.homes() == [0]);
    world.remove_node(3);
    assert!(world.waits_for("volume data is on host3, which was removed") && world.homes() == [0]);
    world.remove_service();
    world.deploy_as(78, db("data", 1));
    assert_eq!(world.homes(), [0]);
    world.give_up(3, "data");
    assert_eq!(world.homes(), [1]);
}

fn of_project(mut spec: ServiceSpec) -> ServiceSpec {
    spec.labels.insert(skep_model::COMPOSE_LABEL.into(), "true".into());
    spec
}

#[test]
fn the_replicas_of_a_project_share_their_volume_unless_they_ask_for_one_each() {
    let mut spreading = of_project(db("data", 3));
    spreading.task.placement.max_replicas_per_node = 1;
    let mut cache = of_project(db("data", 3));
    cache.labels.insert(skep_model::DISPOSABLE_LABEL.into(), "/data".into());
    for (spec, nodes) in [
        (of_project(db("data", 3)), 1),
        (db("data", 3), 3),
        (of_project(db("data-{{.Task.Slot}}", 3)), 3),
        (spreading, 3),
        (cache, 3),
    ] {
        let mut world = World::new(3);
        world.deploy(spec);
        world.work();
        assert_eq!(std::collections::BTreeSet::from_iter(world.homes()).len(), nodes);
        assert!(world.running() == 3 && split_volumes(&world.view()).is_empty());
    }
}

#[test]
fn replicas_that_are_split_stay_so_and_a_new_one_joins_the_first() {
    let mut world = World::new(3);
    world.deploy(db("data", 2));
    world.work();
    let before = world.homes();
    world.deploy(of_project(db("data", 3)));
    world.finish();
    assert_eq!(world.homes(), [before[0], before[1], before[0]]);
    assert!(
        matches!(&split_volumes(&world.view())[..], [only] if only.failed.contains("different files in volume data"))
    );
}

#[test]
fn a_restart_of_a_project_keeps_the_containers_files_and_another_release_does_not() {
    let restarts = |world: &World| {
        let view = world.view();
        crate::task_data(&view, view.tasks().find(|task| task.is_wanted()).unwrap()).restarts.len()
    };
    for (spec, expected) in [(of_project(db("data", 1)), [1, 2, 0]), (db("data", 1), [0; 3])] {
        let mut world = World::new(1);
        world.deploy(spec);
        world.finish();
        world.report(TaskState::Failed, |task| task.is_wanted());
        world.wait(Duration::from_secs(6));
        world.finish();
        let after_crash = restarts(&world);
        world.write(crate::Transition::restart(&world.view(), &world.service(), world.now).changes());
        world.finish();
        let after_restart = restarts(&world);
        let mut forced = ServiceSpec::clone(&world.service().spec);
        forced.task.force_update += 1;
        let (view, service) = (world.view(), world.service());
        world.write(
            crate::Transition::deploy(&view, &service, forced, crate::DeployKind::Release, world.now)
                .changes(),
        );
        world.finish();
        assert_eq!([after_crash, after_restart, restarts(&world)], expected);
    }
}

#[test]
fn a_constraint_does_not_lead_to_another_volume_of_the_same_name() {
    let mut world = World::with_data();
    let mut pinned = db("data", 1);
    pinned.task.placement.constraints = vec!["node.hostname==host2".into()];
    world.deploy(pinned);
    world.work();
    assert!(world.waits_for("volume data is on host3, which does not meet") && world.running() == 1);
    world.has(2, "data");
    world.work();
    assert!(world.waits_for("volume data is on host3, which does not meet") && world.running() == 1);
}

#[test]
fn a_task_whose_volumes_are_on_two_nodes_waits_and_its_predecessor_runs_on() {
    let mut world = World::with_data();
    let mut other = ServiceSpec { name: "other".into(), ..db("files", 1) };
    other.task.placement.constraints = vec!["node.hostname==host2".into()];
    world.deploy_as(78, other.clone());
    world.work();
    world.has(2, "files");
    let mut both = db("data", 1);
    both.task
        .container
        .mounts
        .push(Mount { target: "/files".into(), ..other.task.container.mounts[0].clone() });
    world.deploy(both);
    world.work();
    assert!(world.waits_for("skep volume move --from host2 files host3") && world.running() == 2);
}

#[test]
fn a_host_that_joins_again_keeps_its_tasks() {
    let mut world = World::with_data();
    world.has(1, "data");
    world.has(2, "data");
    world.change_node(2, |node| node.description.hostname = "host3".into());
    let version = world.view().node(NodeId::new(3)).unwrap().meta.version;
    world.write(vec![Change::Remove { key: ObjectKey::Node(NodeId::new(3)), version }]);
    world.settle();
    world.work();
    assert_eq!((world.homes(), world.warnings()), (vec![2], vec![]));
}

#[test]
fn new_services_that_share_a_volume_get_one_node() {
    let mut world = World::new(3);
    (1..=3).for_each(|id| world.change_node(id, |node| node.spec.availability = Availability::Pause));
    world.deploy(db("data", 1));
    world.deploy_as(78, ServiceSpec { name: "other".into(), ..db("data", 1) });
    let view = world.view();
    let active = view.nodes().map(|node| skep_model::Node { spec: Default::default(), ..(**node).clone() });
    world.write(active.map(|node| Change::Update(node.into())).collect());
    world.settle();
    assert_eq!(world.homes(), [1, 1]);
}

#[test]
fn a_node_that_returns_keeps_the_tasks_that_nobody_has_replaced() {
    let mut world = World::with_data();
    world.deploy_as(78, ServiceSpec { name: "agent".into(), mode: ServiceMode::Global, ..spec(0) });
    world.deploy_as(79, ServiceSpec { name: "free".into(), ..spec(3) });
    world.work();
    let id = NodeId::new(3);
    world.change_node(3, |node| node.status.state = NodeState::Down);
    let view = world.view();
    let mut back = skep_model::Node::clone(view.node(id).unwrap());
    let mut changes = readopt_tasks(&view, &back, &[], world.now);
    back.status.state = NodeState::Ready;
    changes.push(Change::Update(back.into()));
    world.write(changes);
    world.settle();
    let view = world.view();
    let kept = view.node_wanted(id).map(|task| (task.service.value(), task.status.state));
    let mut kept: Vec<_> = kept.collect();
    kept.sort_unstable();
    assert_eq!(kept, [(77, TaskState::Running), (78, TaskState::Running)]);
    assert_eq!(world.homes().len(), 7, "no successor is left over");
}

#[test]
fn a_stray_copy_does_not_hold_back_new_slots() {
    let mut world = World::with_data();
    world.has(1, "data");
    let mut pinned = db("data", 3);
    pinned.task.placement.constraints.push(format!("node.id == {}", NodeId::new(3)));
    world.deploy(pinned);
    assert_eq!(world.homes(), [3, 3, 3]);
}

#[test]
fn a_state_from_before_a_move_follows_the_data() {
    let mut world = World::with_data();
    world.has(2, "data");
    world.has(3, "data-before-move-20260329-031500");
    world.report(TaskState::Shutdown, |task| task.status.state == TaskState::Running);
    world.finish();
    assert_eq!(world.homes(), [2]);
}

#[test]
fn an_unreported_volume_holds_its_slot_although_the_last_leaders_clock_was_ahead() {
    let mut world = World::new(3);
    let true_time = world.now;
    world.wait(Duration::from_secs(5));
    (1..=2).for_each(|id| world.change_node(id, |node| node.spec.availability = Availability::Pause));
    world.deploy(db("data", 1));
    world.work();
    world.deploy(db("data", 0));
    world.work();
    world.now = true_time;
    (1..=2).for_each(|id| world.change_node(id, |node| node.spec.availability = Availability::Active));
    world.deploy(db("data", 1));
    assert_eq!(world.homes(), [3]);
}

#[test]
fn a_sidecar_starts_again_with_a_task_that_waits_for_its_move() {
    let mut world = World::protected(None);
    let mut sidecar = ServiceSpec { name: "sidecar".into(), ..spec(1) };
    sidecar.task.networks.clear();
    sidecar.task.network_mode = skep_model::NetworkMode::None;
    sidecar.task.network_of = "web".into();
    world.deploy_as(78, sidecar);
    world.work();
    world.change_node(3, |node| node.spec.availability = Availability::Drain);
    world.report(TaskState::Failed, |task| task.status.state == TaskState::Running);
    world.wait(Duration::from_secs(60));
    world.work();
    assert_eq!(world.running(), 2);
    world.go_to(None);
    world.work();
    assert_eq!(
        world.count(|task| task.status.state == TaskState::Running && task.node != Some(NodeId::new(3))),
        2
    );
}
