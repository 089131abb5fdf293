//! Tests that a commit wakes only the sessions that it concerns, however many nodes and tasks there are.

use skep_model::{Change, Meta, Network, NetworkId, NetworkSpec, Node, NodeId, Task, TaskId, TaskState};
use skep_runtime::Env;
use skep_store::StoreWriter;
use skep_store::testing::DirectProposer;

use super::affected::{AffectedNodes, Pending};
use super::dispatcher_test;
use super::endpoints::EndpointIndex;

const NODES: u128 = 100;
const TASKS: u128 = 1_000;

fn node(id: u128) -> Node {
    dispatcher_test::node(NodeId::new(id))
}

fn task(id: u128) -> Task {
    Task { node: Some(NodeId::new(id % NODES + 1)), ..dispatcher_test::task(id) }
}

struct World {
    writer: StoreWriter,
    index: EndpointIndex,
}

impl World {
    async fn new() -> Self {
        let world = Self { writer: DirectProposer::writer(Env::real()), index: EndpointIndex::default() };
        let nodes = (1..=NODES).map(|id| Change::Create(node(id).into()));
        let tasks = (1..=TASKS).map(|id| Change::Create(task(id).into()));
        world.after(nodes.chain(tasks).collect()).await;
        world
    }

    /// Whom these changes concern.
    async fn after(&self, changes: Vec<Change>) -> AffectedNodes {
        self.writer.write(skep_model::Transaction { changes }).await.unwrap();
        self.index.concerned(self.writer.store()).0
    }

    async fn change_task(&self, id: u128, change: impl FnOnce(&mut Task)) -> AffectedNodes {
        let mut task = Task::clone(self.writer.view().task(TaskId::new(id)).unwrap());
        change(&mut task);
        self.after(vec![Change::Update(task.into())]).await
    }
}

/// The nodes that must be told something, with whether it can wait.
fn woken(concerned: &AffectedNodes) -> Vec<(u128, bool)> {
    assert_eq!(concerned.everybody, Pending::default());
    concerned.nodes.iter().map(|(node, delta)| (node.value(), !delta.urgent)).collect()
}

#[tokio::test]
async fn one_of_many_tasks_concerns_only_its_node_and_what_the_node_said_nobody() {
    let world = World::new().await;
    let new = world.after(vec![Change::Create(task(5_000).into())]).await;
    assert_eq!(woken(&new), [(1, true)], "a new task can wait for others");
    let running = world.change_task(7, |task| task.status.state = TaskState::Running).await;
    assert_eq!(woken(&running), []);
    let stopped = world.change_task(7, |task| task.desired = TaskState::Shutdown).await;
    assert_eq!(woken(&stopped), [(8, false)]);
    let moved = world.change_task(9, |task| task.node = Some(NodeId::new(50))).await;
    assert_eq!(woken(&moved), [(10, false), (50, false)]);
}

#[tokio::test]
async fn a_node_that_joins_or_changes_concerns_only_itself_until_others_can_reach_it() {
    let world = World::new().await;
    let joined = world.after(vec![Change::Create(node(500).into())]).await;
    assert_eq!(woken(&joined), [(500, false)]);
    let mut known = Node::clone(world.writer.view().node(NodeId::new(500)).unwrap());
    known.number = 7;
    known.status.address = "192.0.2.7".into();
    let reached = world.after(vec![Change::Update(known.into())]).await;
    let (tunnels, can_wait) = (reached.everybody.tunnels, !reached.everybody.urgent);
    assert!(tunnels && can_wait, "all need the other end of the tunnel, soon");
}

#[tokio::test]
async fn a_new_ingress_network_concerns_everybody_but_its_next_address_nobody() {
    let world = World::new().await;
    let ingress = Network {
        id: NetworkId::new(1),
        meta: Meta::default(),
        spec: NetworkSpec { name: "ingress".into(), ingress: true, ..NetworkSpec::default() },
        subnet: "10.0.0.0/16".parse().ok(),
        subnet6: None,
        address_cursor: 0,
        removing: false,
    };
    assert!(world.after(vec![Change::Create(ingress.into())]).await.everybody.urgent);
    let used = Network { address_cursor: 1, ..Network::clone(world.writer.view().ingress().unwrap()) };
    assert_eq!(woken(&world.after(vec![Change::Update(used.into())]).await), []);
}
