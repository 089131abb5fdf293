//! Simulates the loss of all managers except one disk. The manager with the newest log continues alone in a
//! new epoch, as with `swarm init --force-new-cluster`, so that no acknowledged write may be missing. The
//! others come back as new members. If no disk is left, a saved state is restored.

use std::sync::Arc;
use std::time::Duration;

use skep_model::{Change, Cluster, Node, Transaction};
use skep_raft::sim::last_logged;
use skep_store::View;

use crate::managers;
use crate::membership::{self, node_id};
use crate::world::World;

/// Time between two checks whether a step is done.
const LOOK: Duration = Duration::from_millis(100);
/// Number of checks until all managers must be down.
const LOOKS_MAX: usize = 20;
/// Timeout for the others to become members again while there are faults. This is finished after healing.
const PATIENCE: Duration = Duration::from_secs(10);

/// Kills all managers and continues with one of them. The ids of new members start from `next_id`.
pub(crate) async fn recover(world: &Arc<World>, next_id: u64) {
    if !world.members_settled() {
        return;
    }
    kill_all(world).await;
    if world.managers.all_down()
        && let Err(wrong) = go_on_alone(world, next_id)
    {
        world.violate(&format!("no recovery: {wrong}"));
    }
    start_all(world);
    while !world.members_settled() && !written(world).await {
        tokio::time::sleep(LOOK).await;
    }
    add_managers(world).await;
}

/// Loses all managers with their disks, and restores a saved state on the first, as `swarm restore --keep-nodes` does.
pub(crate) async fn restore(world: &Arc<World>, saved: &View, next_id: u64) -> Result<(), String> {
    kill_all(world).await;
    for index in 0..world.managers.count() {
        world.managers.renew(index, next_id + index as u64);
        world.owe(index, next_id + index as u64);
    }
    world.paid(0);
    let mut files = world.managers.files(0);
    files.epoch = world.managers.raise_epoch();
    let mut own = crate::birth::manager(world, 0);
    own.meta.version = saved.version();
    skep_manager::begin_restored(saved, own, &files).map_err(|error| error.to_string())?;
    start_all(world);
    Ok(())
}

async fn kill_all(world: &World) {
    world.events.note(format_args!("all managers are lost"));
    for index in 0..world.managers.count() {
        world.hold(index, true);
        world.managers.crash(index);
    }
    for _ in 0..LOOKS_MAX {
        tokio::time::sleep(LOOK).await;
        if world.managers.all_down() {
            break;
        }
    }
}

fn start_all(world: &Arc<World>) {
    for index in 0..world.managers.count() {
        world.hold(index, false);
        managers::start(world, index);
    }
}

/// Makes the other managers members again.
pub(crate) async fn add_managers(world: &Arc<World>) {
    for (index, raft_id) in world.owed() {
        let settling = membership::settle(world, index, raft_id);
        let done = tokio::time::timeout(PATIENCE, settling).await;
        world.events.note(format_args!("m{index} is a member again: {}", done.is_ok()));
    }
}

/// Makes the manager with the newest log the only member, and the others new ones. This is not async, so that
/// no manager can start in between.
fn go_on_alone(world: &World, next_id: u64) -> Result<(), String> {
    let mut newest = None;
    for index in 0..world.managers.count() {
        let last = last_logged(&world.managers.files(index)).map_err(|error| error.to_string())?;
        newest = newest.max(last.map(|last| (last, index)));
    }
    let Some((last, survivor)) = newest else { return Err("no log has an entry".to_owned()) };
    let (files, address) = (world.managers.files(survivor), crate::birth::address(survivor));
    skep_raft::become_only_member(&files, &address).map_err(|error| error.to_string())?;
    let epoch = world.managers.raise_epoch();
    world.events.note(format_args!("m{survivor} goes on alone after {last:?} in epoch {epoch}"));
    for index in (0..world.managers.count()).filter(|index| *index != survivor) {
        let raft_id = next_id + index as u64;
        world.managers.renew(index, raft_id);
        world.owe(index, raft_id);
    }
    Ok(())
}

/// Whether the swarm's objects already show the remaining managers. If not, writes them as the product's
/// recovery does.
async fn written(world: &World) -> bool {
    let Some(leader) = world.managers.leader() else { return false };
    let (core, epoch) = (Arc::clone(&leader.core), world.managers.epoch());
    let keeps: Vec<_> =
        (0..world.managers.count()).filter(|index| !world.owed().contains_key(index)).map(node_id).collect();
    let written = leader.life.spawn(async move {
        // The product's recovery also waits until the survivor has read its whole log.
        if core.quorum().read_barrier(PATIENCE).await.is_err() {
            return false;
        }
        let view = core.control().view();
        if view.cluster().is_some_and(|cluster| cluster.epoch == epoch) {
            return true;
        }
        membership::propose(&core, transaction(&view, &keeps, epoch)).await;
        false
    });
    written.await.unwrap_or_default()
}

fn transaction(view: &View, keeps: &[skep_model::NodeId], epoch: u64) -> Transaction {
    let others = view.nodes().filter(|node| !keeps.contains(&node.id) && node.manager.is_some());
    let others = others.map(|node| Change::Update(Node::clone(node).into_worker().into()));
    let cluster = view.cluster().map(|cluster| Cluster { epoch, ..Cluster::clone(cluster) });
    Transaction { changes: others.chain(cluster.map(|cluster| Change::Update(cluster.into()))).collect() }
}
