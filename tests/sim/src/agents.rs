//! The simulated agents. An agent can die and start again, while its machine and disk stay.

use std::sync::Arc;

use parking_lot::Mutex;
use skep_agent::{Agent, AgentOptions, Managers, MemoryStorage, RestartNotice, VolumeWorker};
use skep_executor::fake::{FakeContainer, FakeExecutor};
use skep_executor::fake_volumes::FakeVolumes;
use skep_model::NodeId;
use skep_runtime::sim::{Life, spawn_outside};
use skep_runtime::{Env, Latest, Random, Shutdown};

use crate::chance::Chance;
use crate::clock::SkewedClock;
use crate::site::Site;
use crate::storage::{DiskFault, FaultyStorage};
use crate::tier::Tier;
use crate::upstream::Upstreams;
use crate::wire::GrpcUpstreams;
use crate::world::World;

/// The exit code of containers that a power cut has ended: 128 plus the number of SIGKILL.
const POWER_CUT: i32 = 137;

/// All agents.
#[derive(Debug)]
pub(crate) struct Agents {
    all: Mutex<Vec<Node>>,
    chance: Chance,
}

#[derive(Debug)]
struct Node {
    id: NodeId,
    /// The ids that it had before it left the swarm.
    earlier: Vec<NodeId>,
    machine: FakeExecutor,
    storage: Arc<MemoryStorage>,
    disk_fault: Latest<Option<DiskFault>>,
    clock: SkewedClock,
    life: Life,
    /// What stops the current agent in order.
    stopper: Option<(Shutdown, RestartNotice)>,
    /// Whether it is kept from starting.
    held: bool,
}

impl Agents {
    /// Creates agents that are not started yet.
    pub(crate) fn new(count: usize, chance: Chance) -> Self {
        let node = |index: usize| {
            let life = Life::new(0);
            life.kill();
            let machine = FakeExecutor::watched();
            machine.set_host(index as u64);
            machine.protect_volumes(Env::new(Arc::new(SkewedClock::new()), Random::seeded(0)));
            Node {
                id: NodeId::new(0xA000 + index as u128),
                earlier: Vec::new(),
                machine,
                storage: Arc::default(),
                disk_fault: Latest::new(None),
                clock: SkewedClock::new(),
                life,
                stopper: None,
                held: false,
            }
        };
        Self { all: Mutex::new((0..count).map(node).collect()), chance }
    }

    /// The number of agents.
    pub(crate) fn count(&self) -> usize {
        self.all.lock().len()
    }

    /// The id of an agent's node in the swarm.
    pub(crate) fn node(&self, index: usize) -> NodeId {
        self.all.lock().get(index).map_or(NodeId::new(0), |node| node.id)
    }

    /// The agent with this node id.
    pub(crate) fn of_node(&self, id: NodeId) -> Option<usize> {
        self.all.lock().iter().position(|node| node.id == id)
    }

    /// All machines with their node ids.
    pub(crate) fn machines(&self) -> Vec<(NodeId, FakeExecutor)> {
        self.all.lock().iter().map(|node| (node.id, node.machine.clone())).collect()
    }

    pub(crate) fn clock(&self, index: usize) -> Option<SkewedClock> {
        self.all.lock().get(index).map(|node| node.clock.clone())
    }

    /// An agent's current or last life.
    pub(crate) fn life(&self, index: usize) -> Option<Life> {
        self.all.lock().get(index).map(|node| node.life.clone())
    }

    /// Kills an agent. Its containers keep running, unless the whole machine loses its power.
    pub(crate) fn crash(&self, index: usize, with_machine: bool) {
        let found = self.all.lock().get(index).map(|node| (node.life.clone(), node.machine.clone()));
        let Some((life, machine)) = found else { return };
        life.kill();
        if with_machine {
            let containers = machine.containers();
            let alive = containers.iter().filter(|(_, state)| !matches!(state, FakeContainer::Ended(_)));
            alive.for_each(|(task, _)| machine.end(*task, POWER_CUT));
        }
    }

    /// Makes a host leave the swarm, which keeps its volumes. Returns the id under which it comes back.
    pub(crate) fn leave(&self, index: usize) -> NodeId {
        self.crash(index, true);
        let node = &mut self.all.lock()[index];
        node.earlier.push(node.id);
        (node.id, node.storage) = (NodeId::new(node.id.value() + 0x10000), Arc::default());
        node.id
    }

    pub(crate) fn has_left(&self, id: NodeId) -> bool {
        self.all.lock().iter().any(|node| node.earlier.contains(&id))
    }

    /// Stops an agent as a daemon does for a restart. Its containers keep running.
    pub(crate) async fn stop(&self, index: usize, announces: bool) {
        let found = self.all.lock().get_mut(index).map(|node| (node.life.clone(), node.stopper.take()));
        let Some((life, Some((shutdown, notice)))) = found else { return };
        shutdown.cancel();
        if announces && !life.is_doomed() {
            drop(life.spawn(notice.send()).await);
        }
        life.kill();
    }

    /// Keeps an agent down after its death, or allows it to start.
    pub(crate) fn hold(&self, index: usize, held: bool) {
        self.all.lock().get_mut(index).into_iter().for_each(|node| node.held = held);
    }

    /// Kills all agents.
    pub(crate) fn end(&self) {
        let lives: Vec<Life> = self.all.lock().iter().map(|node| node.life.clone()).collect();
        lives.iter().for_each(Life::kill);
    }

    fn begin(&self, index: usize) -> Option<(Life, FakeExecutor, Arc<MemoryStorage>, SkewedClock)> {
        let mut all = self.all.lock();
        let node = all.get_mut(index).filter(|node| node.life.is_over() && !node.held)?;
        node.life = Life::new(self.chance.number());
        Some((node.life.clone(), node.machine.clone(), Arc::clone(&node.storage), node.clock.clone()))
    }

    /// The lasting fault of an agent's disk, to read or to set.
    pub(crate) fn disk_fault(&self, index: usize) -> Latest<Option<DiskFault>> {
        self.all.lock().get(index).map_or_else(|| Latest::new(None), |node| node.disk_fault.clone())
    }
}

/// Starts an agent that is down. It is restarted whenever it dies, unless it is held down.
pub(crate) fn start(world: &Arc<World>, index: usize) {
    let Some((life, machine, kept, clock)) = world.agents.begin(index) else { return };
    machine.note_start();
    let site = Site::Agent(index);
    world.events.note(format_args!("{site} starts"));
    let managers: Arc<dyn Managers> = match world.tier {
        Tier::Messages => Arc::new(Upstreams::new(world, index)),
        Tier::Wire => Arc::new(GrpcUpstreams::new(world, &life, index)),
    };
    let env = Env::new(Arc::new(clock), Random::seeded(world.agents.chance.number()));
    let agent = Agent::new(AgentOptions {
        volumes: Some(volumes(world, &env, &machine)),
        env,
        executor: Arc::new(machine),
        storage: Arc::new(FaultyStorage::new(
            kept,
            life.clone(),
            Arc::clone(&world.faults),
            world.agents.disk_fault(index),
        )),
        managers,
        swarm: Latest::new(None),
    });
    let shutdown = Shutdown::new();
    if let Some(node) = world.agents.all.lock().get_mut(index) {
        node.stopper = Some((shutdown.clone(), agent.restart_notice()));
    }
    let running = life.spawn(agent.run(shutdown.clone()));
    let (own, lived) = (Arc::clone(world), life.clone());
    spawn_outside(async move {
        if let (Ok(result), false) = (running.await, lived.is_doomed() || shutdown.is_cancelled()) {
            own.violate(&format!("{site} stopped by itself: {result:?}"));
        }
    });
    let world = Arc::clone(world);
    spawn_outside(async move {
        life.ended().await;
        world.events.note(format_args!("{site} is down"));
        if world.is_over() {
            return;
        }
        tokio::time::sleep(world.down_time()).await;
        start(&world, index);
    });
}

/// A machine reaches another while that one's agent runs.
fn volumes(world: &Arc<World>, env: &Env, machine: &FakeExecutor) -> Arc<dyn VolumeWorker> {
    let overwrites_copies = world.plant == Some(crate::plant::Plant::OverwrittenCopy);
    // Long enough for copies to be made meanwhile.
    let upload_time =
        std::time::Duration::from_secs(if world.scenario == crate::scenario::Scenario::Disasters {
            4
        } else {
            0
        });
    let archive = world.archive.clone();
    let (skips_last_pass, world) =
        (world.plant == Some(crate::plant::Plant::NoLastPass), Arc::downgrade(world));
    let links = move |id| {
        let world = world.upgrade()?;
        let all = world.agents.all.lock();
        all.iter().find(|node| node.id == id && !node.life.is_over()).map(|node| node.machine.clone())
    };
    Arc::new(FakeVolumes {
        env: env.clone(),
        machine: machine.clone(),
        links: Arc::new(links),
        archive,
        skips_last_pass,
        overwrites_copies,
        upload_time,
    })
}
