//! Causes random faults in the cluster.

use std::sync::Arc;
use std::time::Duration;

use skep_executor::fake::FakeContainer;

use crate::chance::Chance;
use crate::drain;
use crate::freeze;
use crate::membership;
use crate::network::Link;
use crate::recovery;
use crate::scenario::Scenario;
use crate::site::Site;
use crate::world::{Stream, World};

/// Timeout for a transfer of the leadership.
const TRANSFER_LIMIT: Duration = Duration::from_secs(3);

/// Causes the faults of one run.
pub(crate) struct Nemesis {
    world: Arc<World>,
    chance: Chance,
    /// The id for the next new member of Raft.
    next_member: u64,
}

impl Nemesis {
    pub(crate) fn new(world: &Arc<World>) -> Self {
        Self { world: Arc::clone(world), chance: world.stream(Stream::Nemesis, 0), next_member: 100 }
    }

    /// Causes faults until this time of the run.
    pub(crate) async fn run(mut self, limit: Duration) {
        loop {
            tokio::time::sleep(self.chance.millis(100, 1_800)).await;
            if self.world.events.elapsed() >= limit {
                return;
            }
            match self.world.scenario {
                Scenario::Elections => self.crash_after_election().await,
                Scenario::Sessions => self.overtake_reports().await,
                _ => self.any_fault().await,
            }
        }
    }

    async fn any_fault(&mut self) {
        match self.chance.below(111) {
            0..=8 => self.crash_manager(),
            9..=15 => self.crash_leader(),
            16..=17 => self.crash_all(),
            18..=24 => self.crash_agent(),
            25..=31 => self.cut(),
            32..=34 => self.cut_leader(),
            35..=42 => self.isolate(),
            43..=53 => self.worsen(),
            54..=57 => self.straggle(),
            58..=67 => self.repair(),
            68..=74 => freeze::freeze(&self.world, self.victim(), self.chance.millis(100, 9_000)),
            75..=77 => freeze::fill_disk(&self.world, self.manager(), self.chance.millis(200, 12_000)),
            78..=82 => self.transfer().await,
            83..=86 => self.replace_member().await,
            87..=89 => drain::drain(&self.world, self.agent()).await,
            90..=94 => self.skew(),
            95 => self.recover().await,
            96..=99 => self.end_container(),
            // Long enough for the node to be marked as down.
            100..=102 => {
                freeze::freeze(&self.world, Site::Agent(self.agent()), self.chance.millis(9_000, 25_000))
            }
            _ => self.starve(),
        }
    }

    /// Cuts the power before later writes can sync a vote by accident.
    async fn crash_after_election(&self) {
        self.transfer().await;
        tokio::time::sleep(self.chance.millis(0, 100)).await;
        match self.chance.below(4) {
            0 => self.crash_all(),
            1 => self.crash_leader(),
            _ => self.crash_manager(),
        }
    }

    /// Delays what an agent sends for a moment and restarts it, so that its next session overtakes its reports.
    async fn overtake_reports(&self) {
        let agent = self.agent();
        let delay = |straggling| {
            for manager in (0..self.world.managers.count()).map(Site::Manager) {
                self.world.network.change(Site::Agent(agent), manager, |link| link.straggling = straggling);
            }
        };
        self.world.events.note(format_args!("delay the reports of a{agent}, and crash it"));
        delay(100_000);
        self.end_container();
        tokio::time::sleep(self.chance.millis(100, 1_000)).await;
        delay(0);
        self.world.agents.crash(agent, false);
    }

    fn manager(&self) -> usize {
        self.chance.below(self.world.managers.count() as u64) as usize
    }

    fn agent(&self) -> usize {
        self.chance.below(self.world.agents.count() as u64) as usize
    }

    fn sites(&self) -> Vec<Site> {
        let managers = (0..self.world.managers.count()).map(Site::Manager);
        managers.chain((0..self.world.agents.count()).map(Site::Agent)).collect()
    }

    /// A random node. Managers are more likely, because they talk to many others.
    fn site(&self) -> Site {
        if self.chance.below(3) > 0 { Site::Manager(self.manager()) } else { Site::Agent(self.agent()) }
    }

    /// A node to freeze. Often the leader, because others wait for it.
    fn victim(&self) -> Site {
        let leader = self.world.managers.leader().filter(|_| self.chance.below(3) == 0);
        leader.map_or_else(|| self.site(), |leader| leader.site)
    }

    fn crash_manager(&self) {
        let index = self.manager();
        self.world.events.note(format_args!("crash m{index}"));
        self.world.managers.crash(index);
    }

    fn crash_leader(&self) {
        let Some(leader) = self.world.managers.leader() else { return };
        self.world.events.note(format_args!("crash leader {}", leader.site));
        leader.life.kill();
    }

    fn crash_all(&self) {
        self.world.events.note(format_args!("crash all managers"));
        (0..self.world.managers.count()).for_each(|index| self.world.managers.crash(index));
    }

    fn crash_agent(&self) {
        let (index, with_machine) = (self.agent(), self.chance.below(3) == 0);
        let what = if with_machine { "machine of " } else { "" };
        self.world.events.note(format_args!("crash {what}a{index}"));
        self.world.agents.crash(index, with_machine);
    }

    fn cut(&self) {
        let (from, to) = (self.site(), Site::Manager(self.manager()));
        let (from, to) = if self.chance.below(2) == 0 { (from, to) } else { (to, from) };
        self.world.events.note(format_args!("cut {from} -> {to}"));
        self.world.network.change(from, to, |link| link.cut = true);
    }

    /// Agents still reach the leader.
    fn cut_leader(&self) {
        let Some(leader) = self.world.managers.leader() else { return };
        self.world.events.note(format_args!("cut leader {} from the managers", leader.site));
        for other in (0..self.world.managers.count()).map(Site::Manager) {
            self.world.network.change(other, leader.site, |link| link.cut = true);
        }
    }

    fn isolate(&self) {
        let (site, way) = (self.site(), self.chance.below(3));
        self.world.events.note(format_args!("isolate {site} ({})", ["in", "out", "both"][way as usize]));
        for other in self.sites() {
            if way != 1 {
                self.world.network.change(other, site, |link| link.cut = true);
            }
            if way != 0 {
                self.world.network.change(site, other, |link| link.cut = true);
            }
        }
    }

    fn worsen(&self) {
        let (from, to) = (self.site(), Site::Manager(self.manager()));
        // Sometimes so slow that messages of one session arrive during the next.
        let longest = if self.chance.below(4) == 0 {
            self.chance.millis(400, 3_000)
        } else {
            self.chance.millis(1, 400)
        };
        let shortest = self.chance.between(Duration::from_micros(100), longest);
        let (loss, doubled) = (self.chance.below(30_000), self.chance.below(20_000));
        self.world.events.note(format_args!("worsen {from} <-> {to} to {longest:?}, loss {loss}"));
        for (from, to) in [(from, to), (to, from)] {
            self.world.network.change(from, to, |link| {
                *link = Link { shortest, longest, loss, doubled, ..*link };
            });
        }
    }

    fn straggle(&self) {
        let (site, straggling) = (self.site(), 5_000 + self.chance.below(40_000));
        self.world.events.note(format_args!("stragglers from and to {site}, {straggling}"));
        for other in (0..self.world.managers.count()).map(Site::Manager).filter(|other| *other != site) {
            self.world.network.change(site, other, |link| link.straggling = straggling);
            self.world.network.change(other, site, |link| link.straggling = straggling);
        }
    }

    /// One manager, or all, as on a machine that they share.
    fn starve(&self) {
        let (one, all) = (self.manager(), self.chance.below(3) == 0);
        let step = Duration::from_micros(200 << self.chance.below(8));
        let time = self.chance.millis(500, 10_000);
        for index in (0..self.world.managers.count()).filter(|index| all || *index == one) {
            freeze::starve(&self.world, index, step, time);
        }
    }

    fn repair(&self) {
        self.world.events.note(format_args!("repair the network"));
        self.world.network.heal();
    }

    async fn transfer(&self) {
        let Some(leader) = self.world.managers.leader() else { return };
        let to = self.world.managers.raft_id(self.manager());
        self.world.events.note(format_args!("transfer from {} to member {to}", leader.site));
        let core = Arc::clone(&leader.core);
        let transferring =
            leader.life.spawn(async move { core.raft().transfer_leader(to, TRANSFER_LIMIT).await });
        let done = matches!(transferring.await, Ok(Ok(())));
        self.world.events.note(format_args!("transferred: {done}"));
    }

    async fn replace_member(&mut self) {
        let index = self.manager();
        self.next_member += 1;
        membership::replace(&self.world, index, self.next_member).await;
    }

    /// At most once in a run, because the cluster cannot do anything for a while.
    async fn recover(&mut self) {
        if self.world.managers.epoch() == 0 && !self.world.scenario.has_operator() {
            let next_id = self.next_member + 1;
            self.next_member += 10;
            recovery::recover(&self.world, next_id).await;
        }
    }

    fn skew(&self) {
        let site = self.site();
        let by = i64::try_from(self.chance.below(6_000)).unwrap_or_default() - 3_000;
        let fast = i64::try_from(self.chance.below(1_000)).unwrap_or_default() - 500;
        let clock = match site {
            Site::Manager(index) => self.world.managers.clock(index),
            Site::Agent(index) => self.world.agents.clock(index),
        };
        self.world.events.note(format_args!("set the clock of {site} by {by} ms, rate {fast} ppm"));
        if let Some(clock) = clock {
            clock.skew(by, fast);
        }
    }

    fn end_container(&self) {
        let machines = self.world.agents.machines();
        let Some((node, machine)) = self.chance.pick(&machines) else { return };
        let containers = machine.containers().into_iter();
        let running: Vec<_> = containers.filter(|(_, state)| *state == FakeContainer::Running).collect();
        let Some((task, _)) = self.chance.pick(&running) else { return };
        let code = i32::try_from(self.chance.below(2)).unwrap_or_default();
        self.world.events.note(format_args!("container of {task} on {node} ends with {code}"));
        machine.end(*task, code);
    }
}
