//! Freezes nodes for a while, like SIGSTOP or a paused virtual machine, starves managers of CPU, and fills disks.

use std::sync::Arc;
use std::time::Duration;

use skep_runtime::sim::spawn_outside;

use crate::site::Site;
use crate::world::World;

/// Freezes a node for this time.
pub(crate) fn freeze(world: &Arc<World>, site: Site, time: Duration) {
    let life = match site {
        Site::Manager(index) => world.managers.life(index),
        Site::Agent(index) => world.agents.life(index),
    };
    let Some(life) = life.filter(|life| !life.is_doomed() && !life.is_frozen()) else { return };
    world.events.note(format_args!("freeze {site} for {time:?}"));
    life.freeze();
    let world = Arc::clone(world);
    spawn_outside(async move {
        tokio::time::sleep(time).await;
        if life.is_frozen() {
            world.events.note(format_args!("{site} goes on"));
            life.thaw();
        }
    });
}

/// Lets each step of a manager's tasks take `step`, for this time. Raft's tasks wait in line like all others, as
/// they do where a quota limits the whole daemon.
pub(crate) fn starve(world: &Arc<World>, index: usize, step: Duration, time: Duration) {
    let Some(life) = world.managers.life(index).filter(|life| !life.is_doomed()) else { return };
    world.events.note(format_args!("starve m{index} for {time:?}: a step takes {step:?}"));
    life.cpu().starve(step);
    spawn_outside(async move {
        tokio::time::sleep(time).await;
        life.cpu().starve(Duration::ZERO);
    });
}

/// Fills a manager's disk for this time. As on a real disk, writes to the log wait for free space.
pub(crate) fn fill_disk(world: &Arc<World>, index: usize, time: Duration) {
    let room = world.managers.room(index);
    if room.is_shut() {
        return;
    }
    world.events.note(format_args!("the disk of m{index} is full for {time:?}"));
    room.shut();
    let world = Arc::clone(world);
    spawn_outside(async move {
        tokio::time::sleep(time).await;
        world.events.note(format_args!("the disk of m{index} has room"));
        room.open();
    });
}

/// Continues all frozen and starved nodes, and frees space on all disks.
pub(crate) fn end(world: &World) {
    for index in 0..world.managers.count() {
        world.managers.room(index).open();
    }
    let managers = (0..world.managers.count()).filter_map(|index| world.managers.life(index));
    let agents = (0..world.agents.count()).filter_map(|index| world.agents.life(index));
    managers.chain(agents).for_each(|life| {
        life.thaw();
        life.cpu().starve(Duration::ZERO);
    });
}
