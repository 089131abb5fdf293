//! Counts the nodes and tasks that planners read after one change, in a small and in a large swarm.

use skep_model::{Change, Node, NodeId, ServiceId, ServiceMode, ServiceSpec, Task, TaskState};
use skep_store::testing::visits;

use super::fixture::{World, spec};
use crate::placement::scheduler::fixture::node;
use crate::planners;
use crate::rounds::reconciler::ROUND_OBJECTS_MAX;
use crate::rounds::round::Round;

const SIZES: [u64; 2] = [10, 300];

/// A swarm with ten tasks of a replicated service on each node, and one of a global service if asked.
fn swarm(nodes: u64, global: bool) -> World {
    let mut world = World::new(nodes.into());
    let mut web = spec(nodes * 10);
    web.task.networks.clear();
    world.deploy_as(1, web.clone());
    if global {
        world.deploy_as(2, ServiceSpec { name: "all".into(), mode: ServiceMode::Global, ..web });
    }
    world
}

/// The visits of all rounds that follow a change.
fn visits_after(mut world: World, change: impl Fn(&World) -> Change) -> u64 {
    let mut changes = vec![change(&world)];
    let before = visits();
    while !changes.is_empty() {
        world.write(changes);
        let round = Round::plan(
            &planners(world.leading_since),
            &world.view(),
            world.now,
            ROUND_OBJECTS_MAX,
            &world.settled,
        );
        world.settled = round.settled;
        changes = round.scratch.into_transaction().changes;
    }
    visits() - before
}

fn reported(world: &World, service: u128, state: TaskState) -> Change {
    let mut task = Task::clone(world.view().service_tasks(ServiceId::new(service)).next().unwrap());
    task.status.state = state;
    Change::Update(task.into())
}

#[test]
fn a_changed_task_or_node_costs_the_same_in_any_swarm() {
    let changes: [fn(&World) -> Change; 3] = [
        |world| reported(world, 1, TaskState::Running),
        |world| reported(world, 2, TaskState::Running),
        |world| {
            let mut node = Node::clone(world.view().node(NodeId::new(1)).unwrap());
            node.spec.labels.insert("zone".into(), "a".into());
            Change::Update(node.into())
        },
    ];
    for change in changes {
        let [small, large] = SIZES.map(|nodes| visits_after(swarm(nodes, true), change));
        assert!(small == large && large < 30, "{small}, {large}");
    }
}

#[test]
fn a_new_node_costs_the_same_in_any_swarm() {
    let joined = |_: &World| Change::Create(node(9_000).into());
    let [small, large] = SIZES.map(|nodes| visits_after(swarm(nodes, false), joined));
    assert!(small == large && small > 0, "{small}, {large}");
}

#[test]
fn placing_a_task_reads_each_node_once_and_no_more_tasks() {
    let failed = |world: &World| reported(world, 1, TaskState::Failed);
    let [small, large] = SIZES.map(|nodes| visits_after(swarm(nodes, true), failed) - nodes);
    assert_eq!(small, large);
}
