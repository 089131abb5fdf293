//! The state of one run: all nodes, the network and the records.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use skep_executor::fake_volumes::FakeArchive;

use crate::agents::Agents;
use crate::chance::Chance;
use crate::events::Events;
use crate::faults::Faults;
use crate::history::Histories;
use crate::ledger::Ledger;
use crate::managers::Managers;
use crate::network::Network;
use crate::operator::Desk;
use crate::options::Options;
use crate::plant::Plant;
use crate::scenario::Scenario;
use crate::sessions::Sessions;
use crate::tier::Tier;

/// The streams of random numbers of a run. Each has its own number.
#[derive(Clone, Copy, Debug)]
#[repr(u64)]
pub(crate) enum Stream {
    Network = 1,
    Faults,
    ManagerLives,
    AgentLives,
    Nemesis,
    Crashes,
    Programs,
    Owner,
    Releaser,
    Mover,
    Deployer,
    Restarter,
    Operator,
    Shop,
    Visitor,
    Disasters,
    Wiki,
    Clients = 100,
    Rivals = 200,
    Intents = 1_000,
}

/// A whole simulated cluster, with the records that the invariants need.
#[derive(Debug)]
pub(crate) struct World {
    pub(crate) scenario: Scenario,
    pub(crate) seed: u64,
    pub(crate) tier: Tier,
    pub(crate) plant: Option<Plant>,
    pub(crate) events: Events,
    pub(crate) network: Network,
    pub(crate) faults: Arc<Faults>,
    pub(crate) managers: Managers,
    pub(crate) agents: Agents,
    pub(crate) sessions: Sessions,
    pub(crate) ledger: Ledger,
    pub(crate) histories: Histories,
    pub(crate) archive: FakeArchive,
    /// See [`Options::commands`].
    pub(crate) commands: Option<crate::operator::CommandList>,
    desk: Mutex<Desk>,
    crashes: Chance,
    violation: Mutex<Option<String>>,
    /// Managers that are not restarted when they die.
    held: Mutex<BTreeSet<usize>>,
    /// Managers that still have to become other members of Raft, with their new ids.
    owed: Mutex<BTreeMap<usize, u64>>,
    /// The hosts whose disks were lost or rolled back since the last check.
    damaged_disks: Mutex<Vec<usize>>,
    over: AtomicBool,
}

impl World {
    /// A cluster whose nodes are not started yet.
    pub(crate) fn new(options: &Options) -> Arc<Self> {
        let stream = |stream: Stream| Chance::new(options.seed, stream as u64);
        Arc::new(Self {
            scenario: options.scenario,
            seed: options.seed,
            tier: options.tier,
            plant: options.plant,
            events: Events::new(options.keep_all),
            network: Network::new(stream(Stream::Network)),
            faults: Arc::new(Faults::new(stream(Stream::Faults))),
            managers: Managers::new(options.managers, stream(Stream::ManagerLives)),
            agents: Agents::new(options.agents, stream(Stream::AgentLives)),
            sessions: Sessions::default(),
            ledger: Ledger::default(),
            histories: Histories::default(),
            archive: FakeArchive::default(),
            commands: options.commands.clone(),
            desk: Mutex::default(),
            crashes: stream(Stream::Crashes),
            violation: Mutex::default(),
            held: Mutex::default(),
            owed: Mutex::default(),
            damaged_disks: Mutex::default(),
            over: AtomicBool::new(false),
        })
    }

    pub(crate) fn desk(&self) -> MutexGuard<'_, Desk> {
        self.desk.lock()
    }

    /// A separate stream of random numbers.
    pub(crate) fn stream(&self, stream: Stream, number: u64) -> Chance {
        Chance::new(self.seed, stream as u64 + number)
    }

    /// Records a violated invariant. Only the first one counts.
    pub(crate) fn violate(&self, what: &str) {
        let mut violation = self.violation.lock();
        if violation.is_none() {
            self.events.note(format_args!("VIOLATION {what}"));
            *violation = Some(what.to_owned());
        }
    }

    /// The first violated invariant, if any.
    pub(crate) fn violation(&self) -> Option<String> {
        self.violation.lock().clone()
    }

    /// How long a dead node stays down. Often this is shorter than an election.
    pub(crate) fn down_time(&self) -> Duration {
        match self.crashes.below(3) {
            0 => self.crashes.millis(1, 40),
            1 => self.crashes.millis(40, 800),
            _ => self.crashes.millis(800, 6_000),
        }
    }

    /// The seed that decides which unsynced data a crash loses.
    pub(crate) fn crash_seed(&self) -> u64 {
        self.crashes.number()
    }

    /// Keeps a manager down after its death, or allows it to restart.
    pub(crate) fn hold(&self, manager: usize, held: bool) {
        let mut all = self.held.lock();
        if held {
            all.insert(manager)
        } else {
            all.remove(&manager)
        };
    }

    /// Whether a dead manager is restarted.
    pub(crate) fn comes_back(&self, manager: usize) -> bool {
        !self.is_over() && !self.held.lock().contains(&manager)
    }

    /// Whether no replacement of a manager is in progress.
    pub(crate) fn members_settled(&self) -> bool {
        self.owed().is_empty()
    }

    /// Records that a manager has to become this member of Raft.
    pub(crate) fn owe(&self, manager: usize, raft_id: u64) {
        self.owed.lock().insert(manager, raft_id);
    }

    /// Records that a manager has become the right member.
    pub(crate) fn paid(&self, manager: usize) {
        self.owed.lock().remove(&manager);
    }

    /// The managers that still have to become other members, with their new ids.
    pub(crate) fn owed(&self) -> BTreeMap<usize, u64> {
        self.owed.lock().clone()
    }

    pub(crate) fn note_damaged_disk(&self, host: usize) {
        self.damaged_disks.lock().push(host);
    }

    pub(crate) fn take_damaged_disks(&self) -> Vec<usize> {
        std::mem::take(&mut self.damaged_disks.lock())
    }

    /// Whether the run has ended.
    pub(crate) fn is_over(&self) -> bool {
        self.over.load(Ordering::Relaxed)
    }

    /// Ends the run and kills all nodes.
    pub(crate) fn end(&self) {
        self.over.store(true, Ordering::Relaxed);
        self.managers.end();
        self.agents.end();
    }
}
