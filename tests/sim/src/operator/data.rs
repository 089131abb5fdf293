//! The commands about hosts and volumes.

use std::sync::Arc;
use std::time::Duration;

use skep_manager::groups::{Request, is_recoverable};
use skep_manager::intent::nodes::{DrainNode, RemoveNode, UpdateNode};
use skep_manager::user_of;
use skep_model::{
    Availability, BackupPlace, BackupTarget, Change, NodeId, NodeRole, NodeSpec, NodeState, Transaction,
    Volume,
};
use skep_store::View;

use super::commands::{Command, TARGET};
use super::file::{STACK, VOLUMES, is_tied};
use super::writes::Verb;
use crate::mover::{cut_off, until, view};
use crate::{agents, birth, membership};

impl Command {
    /// A row of `volume ls --swarm`.
    fn any_volume(&self) -> Option<Arc<Volume>> {
        let (number, view) = (self.choices.index(1 << 20), view(&self.world)?);
        view.volumes().nth(number % view.volumes().count().max(1)).cloned()
    }

    /// Usually one that has data.
    fn any_host(&self) -> usize {
        let (any, has_data) = (self.choices.index(self.world.agents.count()), self.choices.below(3) > 0);
        self.any_volume()
            .and_then(|it| self.world.agents.of_node(it.node))
            .filter(|_| has_data)
            .unwrap_or(any)
    }

    /// The host of a service that can run nowhere else.
    fn tied_host(&self) -> Option<usize> {
        let view = view(&self.world)?;
        let tied = view.stack_services(STACK).into_iter().filter(|service| is_tied(&service.spec));
        let node = tied.flat_map(|service| view.wanted_tasks(service.id)).find_map(|task| task.node)?;
        self.world.agents.of_node(node)
    }

    fn removed_host(&self) -> Option<usize> {
        let view = view(&self.world)?;
        self.world.agents.machines().iter().position(|(id, _)| view.node(*id).is_none())
    }

    pub(super) async fn on_host(&self, verb: Verb) {
        let (world, host) = (&self.world, self.any_host());
        match (verb, self.removed_host()) {
            (Verb::Drain, _) => {
                let all =
                    [Availability::Drain, Availability::Active, Availability::Active, Availability::Pause];
                let availability = self.choices.one_of(&all);
                if self.choices.sometimes("tied-host", 3)
                    && let Some(host) = self.tied_host()
                {
                    return self.drain(host).await;
                }
                self.say(format_args!("node update --availability {availability:?} host{host}"));
                self.set_availability(host, availability).await;
            }
            (Verb::NodeRm, None) => {
                self.say(format_args!("node rm --force host{host}"));
                self.remove_node(world.agents.node(host)).await;
            }
            (Verb::NodeRm | Verb::Rejoin, removed) => {
                self.say(format_args!("swarm leave and join on host{}", removed.unwrap_or(host)));
                self.rejoin(removed.unwrap_or(host)).await;
            }
            (Verb::Restart, _) => {
                self.say(format_args!("system restart on host{host}"));
                world.agents.stop(host, true).await;
            }
            _ => {
                let (is_off, time) = (self.choices.below(2) == 0, self.choices.millis(5_000, 45_000));
                self.say(format_args!(
                    "host{host} is {} for {time:.0?}",
                    if is_off { "off" } else { "cut off" }
                ));
                if is_off {
                    world.agents.hold(host, true);
                    world.agents.crash(host, true);
                }
                cut_off(world, host, true);
                tokio::time::sleep(time).await;
                if self.choices.sometimes("drain", 3) {
                    self.drain(host).await;
                }
                cut_off(world, host, false);
                world.agents.hold(host, false);
                agents::start(world, host);
            }
        }
    }

    pub(super) async fn reboot(&self) {
        let (world, host) = (&self.world, self.any_host());
        self.say(format_args!("system drain and reboot on host{host}"));
        let (node, machine) = world.agents.machines().swap_remove(host);
        machine.set_leaving(true);
        until(world, Duration::from_secs(66), |view| view.node(node).is_none_or(|it| !it.may_be_up())).await;
        world.agents.crash(host, true);
        machine.set_leaving(false);
    }

    async fn drain(&self, host: usize) {
        self.say(format_args!("node drain host{host}"));
        self.submit(DrainNode::new(self.world.agents.node(host).to_string())).await;
    }

    async fn remove_node(&self, id: NodeId) {
        self.submit(RemoveNode { reference: id.to_string(), force: true }).await;
    }

    async fn set_availability(&self, host: usize, availability: Availability) {
        let node = view(&self.world).and_then(|view| view.node(self.world.agents.node(host)).cloned());
        let Some(node) = node.filter(|node| node.spec.availability != availability) else { return };
        // Half of the hosts are drained as by `skep node drain`, the others as by Docker's client.
        if availability == Availability::Drain && host.is_multiple_of(2) {
            self.submit(DrainNode::new(node.id.to_string())).await;
            return;
        }
        let spec = NodeSpec { availability, ..node.spec.clone() };
        self.submit(UpdateNode { reference: node.id.to_string(), version: node.meta.version, spec }).await;
    }

    async fn rejoin(&self, host: usize) {
        let Some(leader) = self.world.managers.leader() else { return };
        let node = birth::node(self.world.agents.leave(host), NodeRole::Worker);
        let (core, transaction) =
            (Arc::clone(&leader.core), Transaction { changes: vec![Change::Create(node.into())] });
        drop(leader.life.spawn(async move { membership::propose(&core, transaction).await }).await);
    }

    /// Joins the hosts that are no members, makes all active, and then removes their earlier nodes.
    pub(super) async fn bring_back_hosts(&self) {
        let agents = &self.world.agents;
        if let Some(host) = self.removed_host() {
            return self.rejoin(host).await;
        }
        for host in 0..agents.count() {
            self.set_availability(host, Availability::Active).await;
        }
        let nodes: Vec<_> = view(&self.world).iter().flat_map(|view| view.nodes().cloned()).collect();
        for node in nodes.iter().filter(|it| agents.has_left(it.id) && it.status.state == NodeState::Down) {
            self.remove_node(node.id).await;
        }
    }

    pub(super) async fn on_data(&self, verb: Verb) {
        let Some(volume) = self.any_volume() else { return };
        let host = Some(self.choices.index(2 * self.world.agents.count()))
            .filter(|it| *it < self.world.agents.count());
        let to = host.map(|host| self.world.agents.node(host));
        let request = match verb {
            Verb::Move => Request::Move(to),
            Verb::Failover => Request::Failover { to: None, force: self.choices.below(2) == 0 },
            Verb::Backup => Request::Backup(String::new()),
            Verb::Cancel => Request::Cancel,
            // Most restores stay on their node.
            _ => match self.restore(&volume, to.filter(|_| host == Some(1))) {
                Some(request) => request,
                None => return,
            },
        };
        let to =
            host.filter(|_| verb == Verb::Move).map(|host| format!(" to host{host}")).unwrap_or_default();
        self.say(format_args!("volume {verb:?} {} of {}{to}", volume.name, volume.hostname));
        self.ask(|control| async move { control.work_on_volume(volume.node, &volume.name, request).await })
            .await;
    }

    /// From any backup that `backup ls` shows for the volume.
    fn restore(&self, volume: &Volume, to: Option<NodeId>) -> Option<Request> {
        let repository = BackupTarget::repository(&volume.name, volume.slot);
        let all = self.world.archive.snapshots();
        let own: Vec<_> = all
            .iter()
            .filter(|it| it.repository == repository && it.id.history == volume.data.history)
            .collect();
        let at = own.get(self.choices.index(own.len()))?.time;
        let place = BackupPlace {
            volume: volume.name.clone(),
            target: TARGET.into(),
            repository,
            history: volume.data.history,
            until: at,
            ..BackupPlace::default()
        };
        Some(Request::Restore { place: place.into(), to, at, others: Vec::new(), found: Vec::new() })
    }

    pub(super) async fn on_volume(&self) {
        let (host, name) = (self.choices.index(self.world.agents.count()), VOLUMES[self.choices.index(2)]);
        let down = |it: &Arc<Volume>| {
            view(&self.world).is_some_and(|view| view.node(it.node).is_none_or(|it| !it.may_be_up()))
        };
        if let Some(lost) = self.any_volume().filter(down) {
            self.give_up(lost).await;
        } else if self.choices.below(2) == 0 {
            self.say(format_args!("volume create {name} on host{host}"));
            self.world.agents.machines()[host].1.create_volume(name);
        } else {
            self.say(format_args!("volume rm {name} on host{host}"));
            self.remove_volume(host, name);
        }
    }

    async fn give_up(&self, lost: Arc<Volume>) {
        self.say(format_args!("volume rm --force --node {} {}", lost.hostname, lost.name));
        self.world.desk().ledger.given_up(lost.node, &lost.name);
        self.ask(
            |control| async move { control.work_on_volume(lost.node, &lost.name, Request::GiveUp).await },
        )
        .await;
    }

    /// Recovers the data of removed nodes that tasks wait for, or else gives it up.
    async fn end_waits_for_removed_nodes(&self, view: &View) {
        let is_lost = |record: &&Arc<Volume>| {
            view.node(record.node).is_none() && !record.is_given_up() && user_of(view, record).is_some()
        };
        for lost in Vec::from_iter(view.volumes().filter(is_lost).cloned()) {
            let group = view.group_of(lost.node, &lost.name);
            if group.is_some_and(|group| {
                group.volume(&lost.name).is_some_and(|it| is_recoverable(view, group, it))
            }) {
                self.say(format_args!("volume recover {} of {}", lost.name, lost.hostname));
                self.ask(|control| async move {
                    control.work_on_volume(lost.node, &lost.name, Request::Recover).await
                })
                .await;
            } else {
                self.give_up(lost).await;
            }
        }
    }

    fn remove_volume(&self, host: usize, name: &str) {
        let (node, machine) = self.world.agents.machines().swap_remove(host);
        if let Some(data) = machine.remove_volume(name) {
            self.world.desk().ledger.removed(node, name, data);
        }
    }

    /// Renames a volume that no service mounts. One that is deployed later may start empty.
    pub(super) async fn rename(&self) {
        let Some((volume, view)) = self.any_volume().zip(view(&self.world)) else { return };
        let is_free =
            view.volumes_named(&volume.name, Some(volume.node)).all(|it| user_of(&view, it).is_none());
        let Some(host) = self.world.agents.of_node(volume.node).filter(|_| is_free) else { return };
        let (machine, new) =
            (self.world.agents.machines().swap_remove(host).1, format!("{}-old", volume.name));
        self.say(format_args!("volume rename {} {new} on host{host}, and back", volume.name));
        if machine.rename_volume(&volume.name, &new) {
            self.world.desk().ledger.given_up(volume.node, &volume.name);
            tokio::time::sleep(self.choices.millis(100, 3_000)).await;
            machine.rename_volume(&new, &volume.name);
        }
    }

    /// Gives the commands that waiting tasks name, and those that their refusals name.
    pub(super) async fn follow_advice(&self) {
        let Some(view) = view(&self.world) else { return };
        self.end_waits_for_removed_nodes(&view).await;
        let errors =
            view.tasks().filter(|task| task.is_wanted()).map(|task| task.status.error_text().to_string());
        for error in Vec::from_iter(errors) {
            if let Some(refusal) = self.follow(&error).await {
                self.follow(&refusal).await;
            }
        }
    }

    /// Moves a volume, or removes one that is outdated, unused or set aside. Returns why that was refused.
    async fn follow(&self, error: &str) -> Option<String> {
        let number = |host: &str| host.trim_start_matches("host").parse::<usize>().unwrap_or_default();
        let is_set_aside = error.contains("was set aside");
        let mut commands = error.split('"').skip(1).step_by(2);
        // The first commands for a volume that was set aside apply only if there is newer data.
        let command = if is_set_aside { commands.last() } else { commands.next() }?;
        match Vec::from_iter(command.split(' '))[..] {
            ["skep", "volume", "move", "--from", from, name, to] => {
                let ([from, to], name) =
                    ([from, to].map(|host| self.world.agents.node(number(host))), name.to_owned());
                let refusal = self.ask(|control| async move {
                    Ok(control.work_on_volume(from, &name, Request::Move(Some(to))).await.err())
                });
                let refusal = refusal.await??.to_string();
                self.world.events.note(format_args!("operator: the advised move is refused: {refusal}"));
                return Some(refusal);
            }
            ["skep", "volume", "rm", .., "--node", host, name]
                if is_set_aside || !error.contains("--force") =>
            {
                self.remove_volume(number(host), name)
            }
            _ => {}
        }
        None
    }
}
