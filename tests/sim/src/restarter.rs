//! An operator who restarts daemons. Without other faults, a slow restart must cost no task, and a node that is gone must
//! be down in time.

use std::sync::Arc;
use std::time::Duration;

use skep_model::deadlines::RESTART_GRACE;
use skep_model::limits::{HEARTBEAT_PERIOD_DEFAULT, HEARTBEATS_MISSED_MAX};
use skep_model::{NodeId, NodeState, Task, TaskId, TaskState};
use skep_runtime::sim::spawn_outside;
use skep_store::View;
use tokio::task::JoinHandle;

use crate::agents;
use crate::chance::Chance;
use crate::mover::{until, view};
use crate::owner::STEADY;
use crate::plant::Plant;
use crate::scenario::Scenario;
use crate::world::{Stream, World};

/// How long an agent may take to connect and to run its tasks.
const START: Duration = Duration::from_secs(15);
/// How long the leader may take to miss a node and to mark it.
const MARKING: Duration = Duration::from_secs(3);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Case {
    Slow,
    /// The notice is sent during an election.
    LeaderDiesBefore,
    /// As when the leader's own daemon restarts.
    LeaderDiesAfter,
    ManagersDieAfter,
    NeverBack,
}

const CASES: [Case; 5] =
    [Case::Slow, Case::LeaderDiesBefore, Case::LeaderDiesAfter, Case::ManagersDieAfter, Case::NeverBack];

/// Starts the operator, if the scenario has one. Random restarts go on until `limit`.
pub(crate) fn start(world: &Arc<World>, limit: Duration) -> Option<JoinHandle<()>> {
    let chance = world.stream(Stream::Restarter, 0);
    let world = Arc::clone(world);
    match world.scenario {
        Scenario::Upgrades => Some(spawn_outside(restart_at_random(world, chance, limit))),
        Scenario::Restarts => Some(spawn_outside(async move {
            if let Err(wrong) = restart_and_check(&world, &chance).await {
                world.violate(&wrong);
            }
        })),
        _ => None,
    }
}

async fn restart_at_random(world: Arc<World>, chance: Chance, limit: Duration) {
    while world.events.elapsed() < limit {
        tokio::time::sleep(chance.millis(500, 5_000)).await;
        let agent = chance.below(world.agents.count() as u64) as usize;
        stop(&world, agent).await;
        // Some restarts outlast a lease.
        let longest = if chance.below(3) == 0 { 60_000 } else { 3_000 };
        tokio::time::sleep(chance.millis(1, longest)).await;
        resume(&world, agent);
    }
}

async fn restart_and_check(world: &Arc<World>, chance: &Chance) -> Result<(), String> {
    let case = CASES[(world.seed % CASES.len() as u64) as usize];
    let agent = chance.below(world.agents.count() as u64) as usize;
    let node = world.agents.node(agent);
    tokio::time::sleep(chance.millis(1_000, 8_000)).await;
    if !until(world, START, |view| !steady_tasks(view, node).is_empty()).await {
        return Err(format!("a{agent} runs no task"));
    }
    let tasks = view(world).map(|view| steady_tasks(&view, node)).unwrap_or_default();
    world.events.note(format_args!("restarter: {case:?}"));
    let kill_leader = || world.managers.leader().into_iter().for_each(|leader| leader.life.kill());
    if case == Case::LeaderDiesBefore {
        kill_leader();
    }
    stop(world, agent).await;
    match case {
        Case::NeverBack => return goes_down(world, agent, RESTART_GRACE).await,
        Case::LeaderDiesAfter => kill_leader(),
        Case::ManagersDieAfter => (0..world.managers.count()).for_each(|index| world.managers.crash(index)),
        Case::Slow | Case::LeaderDiesBefore => {}
    }
    let away = chance.between(RESTART_GRACE / 4, RESTART_GRACE - START);
    if reaches(world, node, NodeState::Down, away).await {
        return Err(format!("a{agent} counts as down during its restart"));
    }
    resume(world, agent);
    let is_back = reaches(world, node, NodeState::Ready, START).await;
    tokio::time::sleep(HEARTBEAT_PERIOD_DEFAULT).await;
    let kept = view(world).map(|view| steady_tasks(&view, node)).unwrap_or_default();
    if !is_back || !tasks.iter().all(|task| kept.contains(task)) {
        return Err(format!("a{agent} is not back with its tasks {tasks:?}: it has {kept:?}"));
    }
    // The grace period has ended with the restart.
    world.agents.hold(agent, true);
    world.agents.crash(agent, true);
    goes_down(world, agent, HEARTBEAT_PERIOD_DEFAULT * HEARTBEATS_MISSED_MAX).await
}

/// Checks that the node is down after this time, and starts it again.
async fn goes_down(world: &Arc<World>, agent: usize, time: Duration) -> Result<(), String> {
    if !reaches(world, world.agents.node(agent), NodeState::Down, time + MARKING).await {
        return Err(format!("a{agent} is gone, but not down after {time:?}"));
    }
    resume(world, agent);
    Ok(())
}

async fn stop(world: &World, agent: usize) {
    world.events.note(format_args!("restarter: a{agent} stops"));
    world.agents.hold(agent, true);
    world.agents.stop(agent, world.plant != Some(Plant::SilentRestart)).await;
}

fn resume(world: &Arc<World>, agent: usize) {
    world.agents.hold(agent, false);
    agents::start(world, agent);
}

async fn reaches(world: &World, node: NodeId, state: NodeState, time: Duration) -> bool {
    until(world, time, |view| view.node(node).is_some_and(|node| node.status.state == state)).await
}

/// The node's running tasks of the services that never change.
fn steady_tasks(view: &View, node: NodeId) -> Vec<TaskId> {
    let is_steady = |task: &Task| view.task_spec(task).is_some_and(|spec| spec.name.starts_with(STEADY));
    let runs = |task: &Task| task.is_wanted() && task.status.state == TaskState::Running;
    view.node_tasks(node).filter(|task| runs(task) && is_steady(task)).map(|task| task.id).collect()
}
