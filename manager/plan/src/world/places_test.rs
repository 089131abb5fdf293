//! Tests how far data outside named volumes decides where a task runs, and in which order it is replaced.

use std::time::Duration;

use skep_model::{
    Availability, DISPOSABLE_LABEL, DataId, KEEP_DATA_LABEL, Mount, MountKind, NodeData, NodeId, NodeState,
    NodeVolume, PROJECT_PATHS_LABEL, ServiceSpec, SlotPath, TaskState, UpdateOrder, VolumeMount,
    VolumePolicy, directory_volume,
};

use super::fixture::{World, is_to_run, spec};
use crate::task_data;

const PATH: &str = "/srv/pg";
const DAY: Duration = Duration::from_hours(24);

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
fn a_written_path_holds_its_task_until_it_is_given_up_by_name_with_or_without_the_label() {
    for spec in [
        with_path(UpdateOrder::StopFirst),
        ServiceSpec { labels: [].into(), ..with_path(UpdateOrder::StopFirst) },
    ] {
        let mut world = World::has_written(spec, Some(written_path()));
        let command = format!("skep volume rm --force --node host1 {}", directory_volume(PATH));
        world.set_state(1, NodeState::Down);
        world.wait(DAY);
        assert!(world.homes() == [0] && world.waits_for(&command) && world.waits_for("x-skep.disposable"));
        world.change_node(1, |node| node.spec.availability = Availability::Drain);
        assert_eq!(world.homes(), [0]);
        world.remove_node(1);
        assert!(world.homes() == [0] && world.waits_for(&command) && world.new_directories().is_empty());
        world.give_up(1, &directory_volume(PATH));
        assert_eq!((world.homes(), world.new_directories()), (vec![2], vec![PATH.to_owned()]));
        world.work();
        world.change_node(2, |node| node.description.put_volume(written_path()));
        assert!(world.new_directories().is_empty());
        assert_eq!(
            world.warnings(),
            ["web.1 started on host2, and what it has written to /srv/pg stays on host1"]
        );
    }
}

#[test]
fn a_task_that_waits_starts_once_its_mount_is_declared_disposable() {
    let owner = Some(SlotPath { service: "web".into(), slot: 1, target: "/d".into() });
    let mut named = super::volumes_test::db("rows", 1);
    named.task.container.mounts[0].target = "/d".into();
    for (mut spec, volume) in [
        (with_path(UpdateOrder::StopFirst), written_path()),
        (kept(UpdateOrder::StopFirst), NodeVolume { owner, ..written("0f".repeat(32)) }),
        (named, written("rows".into())),
    ] {
        let mut world = World::has_written(spec.clone(), Some(volume));
        world.set_state(1, NodeState::Down);
        assert_eq!(world.homes(), [0]);
        spec.labels.insert(DISPOSABLE_LABEL.into(), "/d".into());
        world.deploy(spec);
        assert_eq!((world.homes(), world.view().volumes().count()), (vec![2], 0));
    }
}

#[test]
fn what_a_task_first_writes_as_it_stops_holds_its_successor() {
    let owner = Some(SlotPath { service: "web".into(), slot: 1, target: "/d".into() });
    for (spec, volume) in [
        (with_path(UpdateOrder::StopFirst), written_path()),
        (kept(UpdateOrder::StopFirst), NodeVolume { owner, ..written("0f".repeat(32)) }),
    ] {
        let mut world = World::has_written(spec, None);
        world.change_node(1, |node| node.spec.availability = Availability::Drain);
        assert_eq!(world.count(|task| task.node == Some(NodeId::new(1)) && !task.is_wanted()), 1);
        world.change_node(1, |node| node.description.put_volume(volume));
        world.report(TaskState::Shutdown, |task| !task.is_wanted());
        assert_eq!(
            world.count(|task| task.is_wanted() && task.is_assigned() && task.node != Some(NodeId::new(1))),
            0
        );
        assert_eq!(world.view().volumes().next().unwrap().node, NodeId::new(1));
    }
}

#[test]
fn another_stacks_path_of_the_same_name_does_not_attract_a_task() {
    for (stack, expected) in [("shop", [1, 1]), ("blog", [1, 2])] {
        let of_stack = |name: &str, stack: &str| {
            let mut spec = ServiceSpec { name: name.into(), ..with_path(UpdateOrder::StopFirst) };
            spec.labels.insert(skep_model::STACK_LABEL.into(), stack.into());
            spec
        };
        let mut world = World::has_written(of_stack("web", "shop"), Some(written_path()));
        world.deploy_as(78, of_stack("other", stack));
        assert_eq!(world.homes(), expected);
    }
}

#[test]
fn a_drain_moves_a_directory_of_the_project_and_no_other() {
    for (is_in_project, is_file) in [(true, false), (true, true), (false, false)] {
        let mut spec = with_path(UpdateOrder::StopFirst);
        spec.labels.extend(is_in_project.then(|| (PROJECT_PATHS_LABEL.into(), "/d".into())));
        let mut world = World::has_written(spec, Some(NodeVolume { is_file, ..written_path() }));
        world.change_node(2, |node| node.description.engine_version = "0.6.0".into());
        world.change_node(3, |node| node.description.engine_version = "0.7.0".into());
        world.change_node(1, |node| node.spec.availability = Availability::Drain);
        let view = world.view();
        let order = view.volume_groups().next().unwrap().order.clone();
        let expected =
            (is_in_project && !is_file).then(|| (vec![directory_volume(PATH)], vec![NodeId::new(3)]));
        assert_eq!(order.map(|order| (order.volumes, order.to)), expected);
    }
}

#[test]
fn a_record_says_whether_its_service_has_gone_on_without_the_data() {
    let mut world = World::with_written_path(UpdateOrder::StopFirst);
    for (spec, is_left) in [(kept(UpdateOrder::StopFirst), true), (with_path(UpdateOrder::StopFirst), false)]
    {
        world.deploy(spec);
        assert_eq!(world.view().volumes().next().unwrap().is_left_behind(), is_left);
    }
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
fn a_rejection_sends_no_task_to_another_host_with_its_path() {
    let mut spec = with_path(UpdateOrder::StopFirst);
    spec.labels.insert(skep_model::HOME_LABEL.into(), NodeId::new(2).to_string());
    let mut world = World::new(3);
    world.deploy(spec.clone());
    for _ in 0..6 {
        assert_eq!(world.homes(), [2]);
        world.report(TaskState::Rejected, |task| task.is_wanted());
        world.wait(Duration::from_secs(6));
    }
    spec.task.container.user = "postgres".into();
    world.deploy(spec);
    world.finish();
    assert_eq!(world.homes(), [2]);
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
fn only_a_task_that_fails_over_by_itself_leaves_its_path_and_gets_an_empty_directory() {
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
        world.change_node(1, |node| (node.status.state, node.status.lease_expired) = (NodeState::Down, true));
        assert_eq!(world.homes(), [if is_leased { 2 } else { 0 }]);
        assert_eq!(world.new_directories() == [PATH], is_leased && !is_file, "{is_leased} {is_file}");
    }
}
