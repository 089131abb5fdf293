//! Drains a node or makes it active again, as an operator does through the leader.

use std::sync::Arc;
use std::time::Duration;

use skep_manager::intent::nodes::UpdateNode;
use skep_model::{Availability, NodeSpec};

use crate::operator::Console;
use crate::world::World;

/// Maximum number of drained nodes, so that some nodes can still run tasks.
const DRAINED_MAX: usize = 2;
/// Timeout for the answer.
const PATIENCE: Duration = Duration::from_secs(12);

/// Changes the availability of an agent's node.
pub(crate) async fn drain(world: &Arc<World>, agent: usize) {
    let Some(leader) = world.managers.leader() else { return };
    let view = leader.core.control().view();
    let id = world.agents.node(agent);
    let Some(node) = view.node(id) else { return };
    let drained = view.nodes().filter(|node| node.spec.availability == Availability::Drain).count();
    let availability = match node.spec.availability {
        Availability::Drain => Availability::Active,
        _ if drained < DRAINED_MAX => Availability::Drain,
        _ => return,
    };
    world.events.note(format_args!("a{agent} is to be {availability:?}"));
    let spec = NodeSpec { availability, ..node.spec.clone() };
    let intent = UpdateNode { reference: id.to_string(), version: node.meta.version, spec };
    let console = Console::new(world, leader.core.control());
    let asked = leader.life.spawn(async move { console.submit(intent).await.is_ok() });
    // The outcome does not matter: the swarm's state shows it.
    let done = matches!(tokio::time::timeout(PATIENCE, asked).await, Ok(Ok(true)));
    world.events.note(format_args!("a{agent} is told to be so: {done}"));
}
