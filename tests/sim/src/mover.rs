//! A user who moves a database from node to node, and has another one that fails over by itself. At each step of a move, a
//! node or the leader is killed.

use std::sync::Arc;
use std::time::Duration;

use skep_manager::groups::Request;
use skep_manager::{ControlApi, ControlError};
use skep_model::{ServiceMode, ServiceSpec, TaskState, VolumeGroup, VolumePolicy, VolumeStep};
use skep_store::View;

use crate::chance::Chance;
use crate::owner::{service, volume};
use crate::site::Site;
use crate::world::{Stream, World};

/// The service and volume that is moved.
const LEDGER: &str = "ledger";
/// The one that fails over.
pub(crate) const STANDBY: &str = "standby";

const STEPS: [VolumeStep; 4] = [VolumeStep::Presend, VolumeStep::Stop, VolumeStep::Send, VolumeStep::Promote];
const VICTIMS: [&str; 3] = ["source", "destination", "leader"];
const LOOK: Duration = Duration::from_millis(10);
/// How long both databases may take to run again when all faults are over.
const RECOVERY: Duration = Duration::from_secs(170);

/// Works until this time of the run, waits until both databases run, and removes them.
pub(crate) async fn move_around(world: Arc<World>, limit: Duration) {
    if !world.scenario.has_moves() {
        return;
    }
    let chance = world.stream(Stream::Mover, 0);
    for turn in world.seed % 13.. {
        for spec in [database(LEDGER), database(STANDBY)] {
            give(&world, |control| async move { control.create_service(spec).await.map(drop) }).await;
        }
        until(&world, Duration::from_secs(15), all_run).await;
        if world.events.elapsed() >= limit {
            break;
        }
        let turn = usize::try_from(turn % 13).unwrap_or_default();
        match STEPS.get(turn / VICTIMS.len()) {
            Some(step) => move_with_fault(&world, &chance, *step, VICTIMS[turn % VICTIMS.len()]).await,
            None => partition(&world, limit).await,
        }
        tokio::time::sleep(chance.millis(100, 1_000)).await;
    }
    world.network.heal();
    // Every attempt so far may have met a fault.
    for spec in [database(LEDGER), database(STANDBY)] {
        while view(&world).is_none_or(|view| view.service_named(&spec.name).is_none()) {
            let spec = spec.clone();
            give(&world, |control| async move { control.create_service(spec).await.map(drop) }).await;
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    }
    if !until(&world, RECOVERY, all_run).await && world.managers.epoch() == 0 {
        let groups: Vec<_> = view(&world).iter().flat_map(|view| view.volume_groups().cloned()).collect();
        world.violate(&format!("the databases do not run again: {groups:?}"));
    }
    for name in [LEDGER, STANDBY] {
        while !give(&world, |control| async move { control.remove_service(name).await.map(drop) }).await {
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    }
}

async fn move_with_fault(world: &Arc<World>, chance: &Chance, step: VolumeStep, victim: &str) {
    let Some(home) = view(world).and_then(|view| Some(view.slot_volume(LEDGER, 1, LEDGER)?.node)) else {
        return;
    };
    give(world, |control| async move {
        control.work_on_volume(home, LEDGER, Request::Move(None)).await.map(drop)
    })
    .await;
    let is_at_step = |view: &View| group(view, LEDGER).is_some_and(|group| group.step() == Some(step));
    if !until(world, Duration::from_secs(15), is_at_step).await {
        return;
    }
    let to = view(world).and_then(|view| Some(group(&view, LEDGER)?.active()?.to));
    tokio::time::sleep(chance.millis(0, 350)).await;
    world.events.note(format_args!("mover: the {victim} is killed at {step:?}"));
    let node = match victim {
        "source" => Some(home),
        "destination" => to,
        _ => return world.managers.leader().into_iter().for_each(|leader| leader.life.kill()),
    };
    let Some(agent) = node.and_then(|node| world.agents.of_node(node)) else { return };
    world.agents.crash(agent, chance.below(2) == 0);
    // Sometimes it stays away until it is marked as down.
    if chance.below(2) == 0 {
        cut_off(world, agent, true);
        tokio::time::sleep(Duration::from_secs(14)).await;
        cut_off(world, agent, false);
    }
}

/// Cuts off the node of the database that fails over, until it runs elsewhere. At `limit`, the simulator heals all cuts.
async fn partition(world: &Arc<World>, limit: Duration) {
    let has_copy =
        |view: &View| group(view, STANDBY).is_some_and(|group| group.whole_copies().next().is_some());
    until(world, Duration::from_secs(15), has_copy).await;
    let Some(home) = view(world).and_then(|view| Some(group(&view, STANDBY)?.node)) else { return };
    let Some(agent) = world.agents.of_node(home) else { return };
    cut_off(world, agent, true);
    let has_left =
        |view: &View| runs(view, STANDBY) && group(view, STANDBY).is_some_and(|group| group.node != home);
    let has_left = until(world, Duration::from_secs(45), has_left).await;
    if has_left || world.events.elapsed() < limit {
        world.events.note(format_args!("mover: failed over: {has_left}"));
    }
    cut_off(world, agent, false);
}

pub(crate) fn cut_off(world: &World, agent: usize, cut: bool) {
    for manager in (0..world.managers.count()).map(Site::Manager) {
        world.network.change(manager, Site::Agent(agent), |link| link.cut = cut);
        world.network.change(Site::Agent(agent), manager, |link| link.cut = cut);
    }
}

pub(crate) fn view(world: &World) -> Option<View> {
    Some(world.managers.leader()?.core.control().view())
}

fn group<'v>(view: &'v View, name: &str) -> Option<&'v Arc<VolumeGroup>> {
    view.group_of(view.slot_volume(name, 1, name)?.node, name)
}

fn runs(view: &View, name: &str) -> bool {
    let tasks = view.service_named(name).map(|service| view.wanted_tasks(service.id));
    tasks.into_iter().flatten().any(|task| task.status.state == TaskState::Running)
}

fn all_run(view: &View) -> bool {
    let is_idle = |group: &Arc<VolumeGroup>| group.active().is_none() && group.leftovers.is_empty();
    [LEDGER, STANDBY].iter().all(|name| runs(view, name) && group(view, name).is_none_or(is_idle))
}

/// Returns whether the leader's state came to fit in time.
pub(crate) async fn until(world: &World, patience: Duration, fits: impl Fn(&View) -> bool) -> bool {
    let end = world.events.elapsed() + patience;
    while world.events.elapsed() < end {
        if view(world).is_some_and(|view| fits(&view)) {
            return true;
        }
        tokio::time::sleep(LOOK).await;
    }
    false
}

/// Returns whether the command was carried out, or its object does not exist.
pub(crate) async fn give<F>(world: &World, command: impl FnOnce(ControlApi) -> F) -> bool
where
    F: Future<Output = Result<(), ControlError>> + Send + 'static,
{
    let Some(leader) = world.managers.leader() else { return false };
    let answer = leader.life.spawn(command(leader.core.control())).await;
    if let Ok(Err(ControlError::Precondition(reason))) = &answer {
        world.events.note(format_args!("mover: refused: {reason}"));
    }
    matches!(answer, Ok(Ok(()) | Err(ControlError::NotFound(_))))
}

fn database(name: &str) -> ServiceSpec {
    let mut spec = service(name, ServiceMode::Replicated { replicas: 1 });
    spec.task.container.mounts.push(volume(name, None));
    let every = Some(Duration::from_secs(3));
    let policy = VolumePolicy {
        volume: name.into(),
        copies: 2,
        every,
        auto_failover: true,
        ..VolumePolicy::default()
    };
    spec.volume_policies.extend((name == STANDBY).then_some(policy));
    spec
}
