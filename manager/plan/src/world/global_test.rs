//! Tests of global services, where each task belongs to a node.

use skep_model::{
    Availability, Change, Network, NetworkId, NodeId, NodeState, ObjectKey, Placement, ServiceMode,
    ServiceSpec, Task, TaskState, UpdateConfig, UpdateOrder, UpdateState,
};

use super::fixture::{World, spec};
use crate::placement::scheduler::fixture::node;

fn global() -> ServiceSpec {
    ServiceSpec { mode: ServiceMode::Global, ..spec(0) }
}

impl World {
    /// The nodes of all wanted tasks, sorted; a node with several tasks appears several times.
    fn places(&self) -> Vec<u128> {
        let view = self.view();
        let mut nodes: Vec<u128> = view
            .tasks()
            .filter(|task| task.is_wanted())
            .filter_map(|task| Some(task.node?.value()))
            .collect();
        nodes.sort_unstable();
        nodes
    }
}

#[test]
fn a_global_service_has_a_task_on_each_node() {
    let mut world = World::new(3);
    world.deploy(global());
    world.work();
    assert_eq!((world.places(), world.running()), (vec![1, 2, 3], 3));
    assert!(world.view().tasks().all(|task| task.slot == 0));
}

#[test]
fn add_node_and_delete_node() {
    let mut world = World::new(2);
    world.deploy(global());
    world.work();
    world.write(vec![Change::Create(node(3).into())]);
    world.settle();
    assert_eq!(world.places(), [1, 2, 3]);
    let version = world.view().node(NodeId::new(2)).unwrap().meta.version;
    world.write(vec![Change::Remove { key: ObjectKey::Node(NodeId::new(2)), version }]);
    world.settle();
    assert_eq!(world.places(), [1, 3]);
}

#[test]
fn node_availability() {
    let mut world = World::new(2);
    world.change_node(2, |node| node.spec.availability = Availability::Pause);
    world.deploy(global());
    world.work();
    assert_eq!(world.places(), [1], "a paused node gets nothing new");
    world.change_node(2, |node| node.spec.availability = Availability::Active);
    world.work();
    world.change_node(1, |node| node.spec.availability = Availability::Pause);
    assert_eq!(world.places(), [1, 2], "and keeps what it has");
    world.change_node(1, |node| node.spec.availability = Availability::Drain);
    assert_eq!(world.places(), [2], "what is drained does not move elsewhere");
    world.work();
    world.change_node(1, |node| node.spec.availability = Availability::Active);
    world.work();
    assert_eq!((world.places(), world.running()), (vec![1, 2], 2));
}

#[test]
fn node_state() {
    let mut world = World::new(2);
    world.deploy(global());
    world.work();
    world.change_node(2, |node| node.status.state = NodeState::Down);
    assert_eq!(world.places(), [1]);
    world.change_node(2, |node| node.status.state = NodeState::Unknown);
    assert_eq!(world.places(), [1], "it has to be there for a new one");
    world.change_node(2, |node| node.status.state = NodeState::Ready);
    world.work();
    assert_eq!((world.places(), world.running()), (vec![1, 2], 2));
}

#[test]
fn task_failure() {
    let mut world = World::new(2);
    let mut bounded = global();
    bounded.task.restart.attempts_max = 1;
    world.deploy(bounded);
    world.work();
    let on_first = |task: &Task| task.node == Some(NodeId::new(1));
    world.report(TaskState::Failed, on_first);
    world.finish();
    assert_eq!((world.places(), world.running()), (vec![1, 2], 2), "it starts again on its node");
    world.report(TaskState::Failed, |task| on_first(task) && task.status.state == TaskState::Running);
    world.finish();
    assert_eq!((world.places(), world.running()), (vec![1, 2], 1), "the bound holds for each node");
    let on_second = |task: &Task| task.node == Some(NodeId::new(2));
    world.report(TaskState::Failed, |task| on_second(task) && task.status.state == TaskState::Running);
    world.finish();
    assert_eq!(world.running(), 1);
}

#[test]
fn constraints_say_which_nodes() {
    let mut world = World::new(3);
    let constrained = |text: &str| {
        let placement = Placement { constraints: vec![text.to_owned()], ..Placement::default() };
        let mut spec = global();
        spec.task.placement = placement;
        spec
    };
    world.change_node(2, |node| drop(node.spec.labels.insert("disk".into(), "ssd".into())));
    world.deploy(constrained("node.labels.disk == ssd"));
    assert_eq!(world.places(), [2]);
    world.work();
    world.deploy(constrained("node.labels.disk != ssd"));
    assert_eq!(world.places(), [1, 3]);
    world.work();
    world.change_node(3, |node| drop(node.spec.labels.insert("disk".into(), "ssd".into())));
    assert_eq!(world.places(), [1]);
}

#[test]
fn an_update_goes_node_by_node() {
    let mut world = World::new(3);
    world.deploy(global());
    world.work();
    let mut changed = global();
    changed.task.container.image = "web:2".into();
    world.deploy(changed);
    assert_eq!(world.count(|task| task.desired == TaskState::Shutdown), 1);
    world.finish();
    let current = world.service().spec_version;
    assert_eq!(world.count(|task| task.is_wanted() && task.spec_version == current), 3);
    assert_eq!((world.places(), world.update().state), (vec![1, 2, 3], UpdateState::Completed));
}

/// Reserves more memory than any node has.
fn huge(spec: ServiceSpec) -> ServiceSpec {
    let mut spec = spec;
    spec.task.resources.reservations.memory_bytes = 900 << 30;
    spec
}

#[test]
fn a_task_that_its_node_cannot_take_is_given_up_at_once() {
    let mut world = World::new(2);
    let id = world.deploy(huge(global()));
    world.work();
    assert_eq!(world.count(|task| task.status.state == TaskState::Pending && task.node.is_some()), 2);
    let (network, app) =
        (NetworkId::new(2), Network::clone(world.view().network(NetworkId::new(2)).unwrap()));
    let version = world.view().service(id).unwrap().meta.version;
    let gone = Change::Remove { key: ObjectKey::Service(id), version };
    world.write(vec![gone, Change::Update(Network { removing: true, ..app }.into())]);
    world.settle();
    assert_eq!(
        (world.view().tasks().count(), world.view().network(network)),
        (0, None),
        "nobody will report it"
    );
}

#[test]
fn a_task_that_its_node_could_not_take_is_replaced_without_waiting_for_its_end() {
    let mut world = World::new(2);
    world.deploy(huge(global()));
    let since = world.now;
    world.deploy(global());
    world.work();
    assert_eq!((world.running(), world.now), (2, since));
}

#[test]
fn an_update_leaves_a_paused_node_alone_until_it_takes_tasks_again() {
    for order in [UpdateOrder::StopFirst, UpdateOrder::StartFirst] {
        let image = |tag: &str| {
            let mut spec = global();
            spec.task.container.image = tag.into();
            spec.update = Some(UpdateConfig { order, ..UpdateConfig::default() });
            spec
        };
        let mut world = World::new(3);
        world.deploy(image("web:1"));
        world.work();
        world.change_node(2, |node| node.spec.availability = Availability::Pause);
        world.deploy(image("web:2"));
        world.finish();
        let current = |world: &World| {
            let version = world.service().spec_version;
            world.count(|task| task.status.state == TaskState::Running && task.spec_version == version)
        };
        assert_eq!((world.running(), current(&world)), (3, 2), "its task runs on");
        assert_eq!(world.update().state, UpdateState::Completed, "nobody waits for it");
        world.change_node(2, |node| node.spec.availability = Availability::Active);
        world.finish();
        assert_eq!((world.running(), current(&world)), (3, 3), "it follows");
    }
}

#[test]
fn an_update_waits_for_nodes_that_have_not_come_to_a_new_leader_yet() {
    let mut world = World::new(2);
    world.deploy(global());
    world.work();
    (1..=2).for_each(|id| world.change_node(id, |node| node.status.state = NodeState::Unknown));
    let mut changed = global();
    changed.task.container.image = "web:2".into();
    world.deploy(changed);
    assert_eq!((world.running(), world.update().state), (2, UpdateState::Updating));
    (1..=2).for_each(|id| world.change_node(id, |node| node.status.state = NodeState::Ready));
    world.finish();
    let current = world.service().spec_version;
    assert_eq!(world.count(|task| task.is_wanted() && task.spec_version == current), 2);
}
