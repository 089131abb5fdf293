//! Tests how far data outside named volumes decides where a task runs, and in which order it is replaced.

use std::time::Duration;

use skep_model::{
    Availability, DataId, KEEP_DATA_LABEL, Mount, MountKind, NodeData, NodeId, NodeState, NodeVolume,
    ServiceSpec, SlotPath, TaskState, UpdateOrder, directory_volume, limits,
};

use super::fixture::{World, spec};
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
        Self::has_written(
            with_path(order),
            Some(NodeVolume { directory: PATH.into(), ..written(directory_volume(PATH)) }),
        )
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

#[test]
fn a_global_service_keeps_its_data_without_records() {
    let spec = ServiceSpec { mode: skep_model::ServiceMode::Global, ..with_path(UpdateOrder::StartFirst) };
    let mut world = World::new(1);
    world.change_node(1, |node| node.description.data = Some(NodeData::default()));
    world.deploy(spec);
    world.finish();
    let owner = Some(SlotPath { service: "web".into(), slot: 0, target: "/rows".into() });
    world.change_node(1, |node| {
        node.description.put_volume(NodeVolume { owner, ..written("rows".into()) });
        node.description.put_volume(NodeVolume { directory: PATH.into(), ..written(directory_volume(PATH)) });
    });
    let view = world.view();
    let data = task_data(&view, view.tasks().next().unwrap());
    assert_eq!((data.directories, data.keeps_anonymous), (vec![PATH.to_owned()], true));
    assert_eq!(view.volumes().count(), 0);
    assert!(!world.overlaps_in_release());
}
