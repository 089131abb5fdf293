//! Tests how far data outside named volumes decides where a task runs, and in which order it is replaced.

use std::time::Duration;

use skep_model::{
    Availability, DataId, KEEP_DATA_LABEL, Mount, MountKind, NodeData, NodeId, NodeState, NodeVolume,
    PROJECT_PATHS_LABEL, ServiceSpec, SlotPath, TaskState, UpdateOrder, VolumeMount, VolumePolicy,
    directory_volume, limits,
};

use super::fixture::{World, is_to_run, spec};
use crate::task_data;

const PATH: &str = "/srv/pg";

fn kept(order: UpdateOrder) -> ServiceSpec {
    let mut spec = ServiceSpec { labels: [(KEEP_DATA_LABEL.into(), "true".into())].into(), ..spec(1) };
    spec.update.get_or_insert_default().order = order;
    spec
}

fn with_path(order: UpdateOrder) -> ServiceSpec {
    let mut spec = kept(order);
    spec.task.container.mounts.push(Mount {
        target: "/d".into(),
        kind: MountKind::bind(PATH),
        read_only: false,
    });
    spec
}

fn written(name: String) -> NodeVolume {
    NodeVolume { name, id: DataId { history: 1, branch: 0 }, ..NodeVolume::default() }
}

impl World {
    /// The service runs on the first of three nodes, which reports this volume.
    fn has_written(spec: ServiceSpec, volume: Option<NodeVolume>) -> Self {
        let mut world = Self::new(3);
        (1..=3).for_each(|id| world.change_node(id, |it| it.description.data = Some(NodeData::default())));
        world.deploy(spec);
        world.finish();
        volume.into_iter().for_each(|volume| world.change_node(1, |it| it.description.put_volume(volume)));
        assert_eq!(world.homes(), [1]);
        world
    }

    fn with_written_path(order: UpdateOrder) -> Self {
        Self::has_written(with_path(order), Some(written_path()))
    }

    /// Whether a new release starts its task while the old one is still to run.
    fn overlaps_in_release(&mut self) -> bool {
        let mut next = ServiceSpec::clone(&self.service().spec);
        next.task.container.image = "web:2".into();
        self.deploy(next);
        self.count(|task| task.desired == TaskState::Running) == 2
    }
}

#[test]
fn a_written_path_holds_its_task_through_a_reboot_but_not_for_ever() {
    let mut world = World::with_written_path(UpdateOrder::StopFirst);
    let now = world.now;
    world.change_node(1, |node| (node.status.state, node.status.since) = (NodeState::Down, now));
    world.wait(limits::HOST_PATH_WAIT - Duration::from_secs(1));
    assert_eq!(world.homes(), [0]);
    world.wait(Duration::from_secs(1));
    world.work();
    assert_eq!(world.homes(), [2]);
    assert_eq!(
        world.warnings(),
        ["web.1 started on host2, and what it has written to /srv/pg stays on host1"]
    );
}

#[test]
fn a_written_path_holds_its_task_although_the_last_leaders_clock_was_ahead() {
    let mut world = World::with_written_path(UpdateOrder::StopFirst);
    let ahead = world.now.plus(Duration::from_secs(5));
    world.change_node(1, |node| (node.status.state, node.status.since) = (NodeState::Down, ahead));
    assert_eq!(world.homes(), [0]);
}

#[test]
fn a_path_that_was_never_written_holds_nothing() {
    let mut world = World::has_written(with_path(UpdateOrder::StopFirst), None);
    let view = world.view();
    assert_eq!(task_data(&view, view.tasks().next().unwrap()).directories, [PATH]);
    world.set_state(1, NodeState::Down);
    assert_eq!(world.homes(), [2]);
}

#[test]
fn a_paused_node_keeps_the_task_and_a_drained_one_gives_it_up() {
    let mut world = World::with_written_path(UpdateOrder::StopFirst);
    world.change_node(1, |node| node.spec.availability = Availability::Pause);
    world.report(TaskState::Failed, |task| task.status.state == TaskState::Running);
    world.wait(limits::HOST_PATH_WAIT * 2);
    assert_eq!(world.homes(), [0]);
    world.change_node(1, |node| node.spec.availability = Availability::Drain);
    world.finish();
    assert_eq!((world.homes(), world.warnings().len()), (vec![2], 1));
}

#[test]
fn a_node_that_rejects_the_task_does_not_become_its_place() {
    let mut world = World::with_written_path(UpdateOrder::StopFirst);
    world.change_node(1, |node| node.spec.availability = Availability::Drain);
    world.report(TaskState::Rejected, |task| task.node != Some(NodeId::new(1)));
    assert_eq!(world.view().volumes().next().unwrap().node, NodeId::new(1));
}

#[test]
fn a_written_anonymous_volume_decides_the_order_but_a_path_does_not() {
    let owner = Some(SlotPath { service: "web".into(), slot: 1, target: "/data".into() });
    for (dispensable, overlaps) in [(true, true), (false, false)] {
        let volume = NodeVolume { dispensable, owner: owner.clone(), ..written("0f".repeat(32)) };
        let mut world = World::has_written(kept(UpdateOrder::StartFirst), Some(volume));
        assert_eq!(world.overlaps_in_release(), overlaps);
        world.finish();
        assert_eq!((world.homes(), world.running()), (vec![1], 1));
    }
    assert!(World::with_written_path(UpdateOrder::StartFirst).overlaps_in_release());
}

#[test]
fn the_record_remembers_the_proven_image() {
    let mut world = World::with_written_path(UpdateOrder::StopFirst);
    let image = |world: &World| world.view().volumes().next().unwrap().image.clone();
    let first = world.service().spec.task.container.image.clone();
    world.overlaps_in_release();
    assert_eq!(image(&world), first);
    world.finish();
    world.remove_service();
    assert_eq!(image(&world), "web:2");
}

#[test]
fn a_successor_joins_a_task_whose_first_write_may_not_be_reported_yet() {
    let mut spec = with_path(UpdateOrder::StartFirst);
    spec.task.container.mounts[0].kind = MountKind::Volume(skep_model::VolumeMount::default());
    let mut world = World::has_written(spec, None);
    assert!(world.overlaps_in_release());
    assert_eq!(world.count(|task| task.node == Some(NodeId::new(1))), 2);
}

/// The service has an anonymous volume, and has moved to the second node. Its task on the first was lost, and has not ended.
fn with_lost_task(state_of_its_node: NodeState) -> World {
    let mut spec = with_path(UpdateOrder::StartFirst);
    spec.task.container.mounts[0].kind = MountKind::Volume(skep_model::VolumeMount::default());
    let mut world = World::has_written(spec, None);
    world.set_state(1, NodeState::Down);
    world.wait(Duration::from_secs(60));
    world.report(TaskState::Running, is_to_run);
    world.set_state(1, state_of_its_node);
    assert_eq!(world.homes(), [2]);
    world
}

#[test]
fn a_successor_joins_the_current_task_and_not_one_that_was_lost_with_its_node() {
    for state in [NodeState::Down, NodeState::Ready] {
        let mut world = with_lost_task(state);
        world.overlaps_in_release();
        let view = world.view();
        let successor = view.tasks().find(|task| task.spec_version == 2).unwrap();
        assert_eq!(successor.node, Some(NodeId::new(2)), "with the lost node {state:?}");
    }
}

#[test]
fn a_crashed_task_restarts_beside_its_volume_and_not_beside_a_lost_task() {
    for state in [NodeState::Down, NodeState::Ready] {
        let mut world = with_lost_task(state);
        let owner = Some(SlotPath { service: "web".into(), slot: 1, target: "/d".into() });
        let unwritten = NodeVolume { dispensable: true, owner, ..written("0f".repeat(32)) };
        world.change_node(2, |node| node.description.put_volume(unwritten));
        world.report(TaskState::Failed, |task| task.is_wanted());
        world.wait(Duration::from_secs(6));
        assert_eq!(world.homes(), [2], "with the lost node {state:?}");
    }
}

#[test]
fn the_record_remembers_what_the_file_calls_its_directory() {
    let mut spec = with_path(UpdateOrder::StopFirst);
    spec.labels.insert(skep_model::STACK_LABEL.into(), "shop".into());
    spec.note_relative_path(PATH, "../pg");
    let volume = NodeVolume { directory: PATH.into(), ..written(directory_volume(PATH)) };
    let mut world = World::has_written(spec, Some(volume));
    world.remove_service();
    let view = world.view();
    let record = view.volumes().next().unwrap();
    assert_eq!((record.stack.as_str(), record.path_in_file.as_str()), ("shop", "../pg"));
}

/// A global service on two nodes. On each, it has written to its path and to an anonymous volume.
fn global_with_data() -> World {
    let spec = ServiceSpec { mode: skep_model::ServiceMode::Global, ..with_path(UpdateOrder::StartFirst) };
    let mut world = World::new(2);
    (1..=2).for_each(|id| world.change_node(id, |it| it.description.data = Some(NodeData::default())));
    world.deploy(spec);
    world.finish();
    for id in 1..=2 {
        let owner = Some(SlotPath { service: "web".into(), slot: 0, target: "/rows".into() });
        let path = NodeVolume { directory: PATH.into(), ..written(directory_volume(PATH)) };
        world.change_node(id, |node| {
            node.description.put_volume(NodeVolume { owner, ..written("rows".into()) });
            node.description.put_volume(NodeVolume { id: DataId { history: 2, branch: 0 }, ..path });
        });
    }
    world
}

#[test]
fn the_records_of_a_global_service_bind_nothing_but_remember_its_image() {
    let mut world = global_with_data();
    let view = world.view();
    let data = task_data(&view, view.tasks().next().unwrap());
    assert_eq!((data.directories, data.keeps_anonymous), (vec![PATH.to_owned()], true));
    assert_eq!(
        (data.volumes.len(), view.volumes().count(), view.volumes_named("rows", None).count()),
        (0, 0, 0)
    );
    assert!(view.data_records().all(|record| crate::user_of(&view, record).is_some()));
    assert!(crate::data_prevents_overlap(&view, &world.service()));
    world.overlaps_in_release();
    world.finish();
    world.remove_service();
    assert_eq!(Vec::from_iter(world.view().data_records().map(|it| it.image.as_str())), ["web:2"; 4]);

    let mode = skep_model::ServiceMode::Global;
    world.deploy(ServiceSpec { name: "renamed".into(), mode, ..with_path(UpdateOrder::StopFirst) });
    world.finish();
    world.change_node(1, |node| node.spec.availability = Availability::Pause);
    let view = world.view();
    let of_path = view.data_records().filter(|record| record.directory == PATH);
    assert_eq!(Vec::from_iter(of_path.map(|it| it.service.as_str())), ["renamed"; 2]);
}

#[test]
fn the_record_of_a_global_service_outlasts_a_missing_disk_but_not_a_removal() {
    let mut world = global_with_data();
    for (removed, records) in [(vec![], 4), (vec![DataId { history: 1, branch: 0 }], 3)] {
        world.change_node(1, |node| {
            node.description.volumes.clear();
            node.description.data = Some(NodeData { removed, ..NodeData::default() });
        });
        assert_eq!(world.view().data_records().count(), records);
    }
}

#[test]
fn a_drain_moves_no_volume_of_a_service_that_has_become_global() {
    let replicated = super::volumes_test::db("rows", 1);
    let mut world = World::has_written(replicated.clone(), Some(written("rows".into())));
    world.remove_service();
    world.finish();
    world.deploy_as(78, ServiceSpec { mode: skep_model::ServiceMode::Global, ..replicated });
    world.finish();
    world.change_node(1, |node| node.spec.availability = Availability::Drain);
    let view = world.view();
    assert!(crate::user_of(&view, view.volumes().next().unwrap()).is_none());
    assert_eq!(view.volume_groups().count(), 0);
}

impl World {
    /// The directories that the node of the wanted task may create.
    fn new_directories(&self) -> Vec<String> {
        let view = self.view();
        task_data(&view, view.tasks().find(|task| task.is_wanted()).unwrap()).new_directories
    }
}

fn written_path() -> NodeVolume {
    NodeVolume { directory: PATH.into(), ..written(directory_volume(PATH)) }
}

#[test]
fn a_directory_of_the_project_is_created_only_once_its_data_is_given_up() {
    let mut spec = with_path(UpdateOrder::StopFirst);
    spec.labels.insert(PROJECT_PATHS_LABEL.into(), "/d".into());
    let mut world = World::has_written(spec, Some(written_path()));
    assert!(world.new_directories().is_empty());
    world.set_state(1, NodeState::Down);
    assert!(world.new_directories().is_empty());
    world.remove_node(1);
    assert_eq!((world.homes(), world.new_directories()), (vec![2], vec![PATH.to_owned()]));
    world.work();
    world.change_node(2, |node| node.description.put_volume(written_path()));
    assert!(world.new_directories().is_empty());
}

#[test]
fn another_directory_is_created_only_for_a_task_that_fails_over_by_itself() {
    for (is_leased, is_file) in [(true, false), (true, true), (false, false)] {
        let mut spec = with_path(UpdateOrder::StopFirst);
        let options = [("type".to_owned(), "nfs".to_owned())].into();
        let shared = VolumeMount { name: "shared".into(), options, ..VolumeMount::default() };
        spec.task.container.mounts.push(Mount {
            target: "/s".into(),
            kind: MountKind::Volume(shared),
            read_only: false,
        });
        let policy = VolumePolicy { volume: "shared".into(), auto_failover: true, ..VolumePolicy::default() };
        spec.volume_policies.extend(is_leased.then_some(policy));
        let mut world = World::has_written(spec, Some(NodeVolume { is_file, ..written_path() }));
        assert!(world.new_directories().is_empty());
        let now = world.now;
        world.change_node(1, |node| {
            (node.status.state, node.status.since, node.status.lease_expired) = (NodeState::Down, now, true);
        });
        world.wait(limits::HOST_PATH_WAIT);
        assert_eq!(world.homes(), [2]);
        assert_eq!(world.new_directories() == [PATH], is_leased && !is_file, "{is_leased} {is_file}");
    }
}
