//! An operator whose database meets one disaster after another: all managers are lost and an old state is restored, a host's disk is
//! rolled back, or a host is lost. The operator follows Skep's advice.
//!
//! `invariants/surviving_writes.rs` checks that nothing else destroys data. This file checks that the database runs again, on the
//! newest copy.

use std::sync::Arc;
use std::time::Duration;

use skep_executor::fake::FakeExecutor;
use skep_executor::fake_volumes::{FakeData, FakeDiskImage};
use skep_manager::groups::{Request, is_recoverable};
use skep_model::{
    BackupPolicy, BackupTarget, Change, NodeId, NodeRole, ServiceMode, TaskError, TaskState, Transaction,
    VolumePolicy,
};
use skep_store::View;

use crate::chance::Chance;
use crate::client::Client;
use crate::invariants::includes;
use crate::mover::{give, until, view};
use crate::owner::{service, volume};
use crate::world::{Stream, World};
use crate::{agents, birth, membership, recovery};

/// The service and its volume.
const DATABASE: &str = "accounts";
const ROUNDS: u64 = 4;
/// How long the database may take to run again.
const RECOVERY: Duration = Duration::from_secs(300);
const LOOK: Duration = Duration::from_secs(1);

/// The swarm's state and the hosts' disks at one moment.
struct Moment {
    state: View,
    disks: Vec<FakeDiskImage>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Damage {
    RolledBack,
    Lost,
}

struct Survivor {
    world: Arc<World>,
    chance: Chance,
    /// The first is from before the database.
    past: Vec<Moment>,
}

pub(crate) async fn survive(world: Arc<World>) {
    let mut own =
        Survivor { chance: world.stream(Stream::Disasters, 0), world: Arc::clone(&world), past: Vec::new() };
    if let Err(wrong) = own.run().await {
        return world.violate(&wrong);
    }
    give(&world, |control| async move { control.remove_service(DATABASE).await.map(drop) }).await;
    // The swarm must still do its ordinary work.
    Client::new(&world, 0).run(world.events.elapsed() + Duration::from_secs(20)).await;
}

impl Survivor {
    async fn run(&mut self) -> Result<(), String> {
        self.remember()?;
        self.deploy().await;
        self.recover(false).await?;
        for round in 0..ROUNDS {
            tokio::time::sleep(self.chance.millis(0, 15_000)).await;
            self.remember()?;
            tokio::time::sleep(self.chance.millis(0, 20_000)).await;
            self.disaster(round).await?;
        }
        Ok(())
    }

    fn machine(&self, host: usize) -> FakeExecutor {
        self.world.agents.machines().swap_remove(host).1
    }

    fn remember(&mut self) -> Result<(), String> {
        let disks = self.world.agents.machines().iter().map(|(_, machine)| machine.disk_image()).collect();
        self.past.push(Moment { state: view(&self.world).ok_or("nobody leads")?, disks });
        Ok(())
    }

    async fn deploy(&self) {
        let keep = "2".parse().unwrap_or_default();
        let backup = BackupPolicy { cron: "@every 12s".into(), keep, ..BackupPolicy::default() };
        let mut spec = service(DATABASE, ServiceMode::Replicated { replicas: 1 });
        spec.task.container.mounts.push(volume(DATABASE, None));
        spec.volume_policies.push(VolumePolicy {
            volume: DATABASE.into(),
            backup: Some(backup.into()),
            copies: 1 + self.chance.below(2) as u32,
            every: Some(Duration::from_secs(2)),
            ..VolumePolicy::default()
        });
        self.write(Change::Create(BackupTarget::new("bucket", "/backups").into())).await;
        give(&self.world, |control| async move { control.create_service(spec).await.map(drop) }).await;
    }

    /// The host of the database, and what its volume holds.
    fn live_data(&self) -> Option<(usize, FakeData)> {
        let host = self.world.agents.of_node(self.home()?)?;
        Some((host, self.machine(host).volumes().remove(DATABASE)?))
    }

    fn home(&self) -> Option<NodeId> {
        Some(view(&self.world)?.slot_volume(DATABASE, 1, DATABASE)?.node)
    }

    async fn disaster(&self, round: u64) -> Result<(), String> {
        let (world, chance, last) = (&self.world, &self.chance, self.past.len() - 1);
        let (home, live) = self.live_data().ok_or("the database has no volume")?;
        let any_moment = || if chance.below(3) == 0 { 1 + chance.index(last) } else { last };
        let (state, disk) = ((chance.below(2) == 0).then(any_moment), any_moment());
        let host = if chance.below(4) == 0 { chance.index(world.agents.count()) } else { home };
        let (damage, keeps) = ([Damage::RolledBack, Damage::Lost][chance.index(2)], chance.below(4) == 0);
        let others = (0..world.agents.count()).filter(|other| *other != host);
        let mut copies = Vec::from_iter(others.flat_map(|other| self.machine(other).copies()));
        copies.retain(|copy| includes(&live, copy));
        // By then, the managers have heard of these copies.
        tokio::time::sleep(LOOK).await;

        world.events.note(format_args!(
            "disaster: host{host} is {damage:?} to {disk}, state {state:?} of {last}, keeps {keeps}"
        ));
        world.agents.hold(host, true);
        world.agents.crash(host, true);
        self.machine(host)
            .roll_back(self.past[if damage == Damage::Lost { 0 } else { disk }].disks[host].clone());
        world.note_damaged_disk(host);
        if let Some(state) = state {
            recovery::restore(world, &self.past[state].state, 100 * (round + 1)).await?;
        }
        tokio::time::sleep(chance.millis(0, 20_000)).await;
        if damage == Damage::Lost {
            self.remove_node(world.agents.node(host)).await;
            world.agents.leave(host);
        }
        world.agents.hold(host, false);
        agents::start(world, host);
        self.recover(keeps).await?;

        // A state from before the last disaster may not know the holders, and a copy is then only set aside.
        let must_use_copy = !keeps && state.is_none_or(|state| state == last);
        let (_, found) = self.live_data().ok_or("the database has no volume")?;
        match copies.iter().find(|copy| must_use_copy && !includes(&found, copy)) {
            Some(copy) => {
                Err(format!("older data wins: the database has {found:?}, and a copy had {copy:?}"))
            }
            None => Ok(()),
        }
    }

    /// Goes on until the database writes, and has a new copy.
    async fn recover(&self, keeps: bool) -> Result<(), String> {
        let end = self.world.events.elapsed() + RECOVERY;
        let mut written = None;
        while self.world.events.elapsed() < end {
            self.repair_swarm().await;
            self.follow_advice(keeps).await;
            let Some(now) = self.written_data().await else {
                written = None;
                continue;
            };
            // A failover has replaced that data.
            written.take_if(|first| !includes(&now, first));
            let first = &*written.get_or_insert(now);
            let machines = self.world.agents.machines();
            if machines
                .iter()
                .flat_map(|(_, machine)| machine.copies())
                .any(|copy| includes(&copy, first) && copy != *first)
                && until(&self.world, LOOK, |view| view.volume_groups().all(|group| group.active().is_none()))
                    .await
            {
                recovery::add_managers(&self.world).await;
                return Ok(());
            }
        }
        let groups = view(&self.world).map(|view| Vec::from_iter(view.volume_groups().cloned()));
        Err(format!("the database does not run again with a copy: {:?}; {groups:?}", self.errors()))
    }

    /// The data a moment from now, if the database writes meanwhile. Other data on another host is no write.
    async fn written_data(&self) -> Option<FakeData> {
        let before = self.live_data();
        tokio::time::sleep(LOOK).await;
        let ((host, older), (same, data)) = (before?, self.live_data()?);
        (host == same && data != older).then_some(data)
    }

    /// Removes the nodes that are gone, joins the hosts that are no members, and resumes the backups.
    async fn repair_swarm(&self) {
        let (agents, Some(view)) = (&self.world.agents, view(&self.world)) else { return };
        for id in Vec::from_iter(view.nodes().map(|node| node.id).filter(|id| agents.has_left(*id))) {
            self.remove_node(id).await;
        }
        for host in (0..agents.count()).filter(|host| view.node(agents.node(*host)).is_none()) {
            self.write(Change::Create(birth::node(agents.leave(host), NodeRole::Worker).into())).await;
        }
        if let Some(target) = view.backup_target("").filter(|target| target.paused) {
            self.write(Change::Update(BackupTarget { paused: false, ..BackupTarget::clone(target) }.into()))
                .await;
        }
    }

    fn errors(&self) -> Vec<TaskError> {
        let Some(view) = view(&self.world) else { return Vec::new() };
        view.tasks()
            .filter(|task| task.is_wanted())
            .filter_map(|task| task.status.error.as_deref().cloned())
            .collect()
    }

    async fn follow_advice(&self, keeps: bool) {
        let (Some(view), Some(home)) = (view(&self.world), self.home()) else { return };
        let ask = |request: Request| {
            self.world.events.note(format_args!("disaster: the operator asks for {request:?}"));
            give(&self.world, move |control| async move {
                control.work_on_volume(home, DATABASE, request).await.map(drop)
            })
        };
        let group = view.group_of(home, DATABASE);
        let has_copy =
            group.is_some_and(|group| group.whole_copies().any(|copy| view.node(copy.node).is_some()));
        let problems = group.and_then(|group| {
            Some(
                skep_manager::groups::protection(
                    &view,
                    group.meta.updated_at,
                    group,
                    group.volume(DATABASE)?,
                )
                .problems,
            )
        });
        if problems.is_some_and(|all| all.iter().any(|problem| problem.failed.contains("is behind its copy")))
        {
            // Skep refuses a failover that drops the writes of a running task, and then advises to keep the volume.
            let is_in_use = view.node_tasks(home).any(|task| task.status.state == TaskState::Running)
                && self.written_data().await.is_some();
            ask(if keeps || is_in_use {
                Request::Keep
            } else {
                Request::Failover { to: None, force: false }
            })
            .await;
            return;
        }
        match (self.errors().first(), self.world.agents.of_node(home)) {
            (Some(TaskError::VolumeMissing { .. }), _) => {
                ask(if has_copy { Request::Failover { to: None, force: true } } else { Request::GiveUp })
                    .await;
            }
            (Some(TaskError::VolumeNodeRemoved { .. }), _) => {
                let is_recoverable = group.is_some_and(|group| {
                    group.volume(DATABASE).is_some_and(|it| is_recoverable(&view, group, it))
                });
                ask(if is_recoverable { Request::Recover } else { Request::GiveUp }).await;
            }
            (Some(TaskError::VolumeSetAside { name, .. }), Some(host)) => {
                self.world.events.note(format_args!("disaster: the operator renames {name} back"));
                self.machine(host).rename_volume(name, DATABASE);
            }
            _ => {}
        }
    }

    async fn remove_node(&self, id: NodeId) {
        give(
            &self.world,
            |control| async move { control.remove_node(&id.to_string(), true).await.map(drop) },
        )
        .await;
    }

    async fn write(&self, change: Change) {
        let Some(leader) = self.world.managers.leader() else { return };
        let (core, transaction) = (Arc::clone(&leader.core), Transaction { changes: vec![change] });
        drop(leader.life.spawn(async move { membership::propose(&core, transaction).await }).await);
    }
}
