//! The commands about stacks, services and the swarm. Any may be refused: the ledger holds for every outcome.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use skep_manager::intent::services::{CreateService, RemoveService, RollBackService, StopService};
use skep_manager::intent::stacks::{RemoveStack, RollBackStack};
use skep_manager::intent::{Decision, Intent};
use skep_manager::{ContentKind, ControlApi, ControlError, RevisionRequest, Rotation, Updates};
use skep_model::{BackupTarget, ConfigId, Content, ContentSpec, Grant, GrantKind, NetworkSpec, SecretId};

use super::choices::Choices;
use super::console::Console;
use super::file::{JOB, STACK};
use super::writes::Verb;
use crate::mover::view;
use crate::world::World;

pub(super) const TARGET: &str = "bucket";
/// Time limit for an answer.
const PATIENCE: Duration = Duration::from_secs(20);

/// One command. Its random numbers do not depend on the others.
#[derive(Debug)]
pub(super) struct Command {
    pub(super) world: Arc<World>,
    pub(super) choices: Arc<Choices>,
    pub(super) number: u64,
}

impl Command {
    pub(super) async fn give(self, verb: Verb) {
        let view = view(&self.world);
        self.world.desk().overlaps.begin(verb, view.as_ref());
        match verb {
            Verb::Deploy => {
                let change = self.world.desk().file.edit(&self.choices);
                self.say(format_args!("stack deploy with {change}"));
                self.deploy().await;
            }
            Verb::Rollback => self.roll_back().await,
            Verb::Drain | Verb::NodeRm | Verb::Rejoin | Verb::Restart | Verb::Outage => {
                self.on_host(verb).await
            }
            Verb::Move | Verb::Failover | Verb::Restore | Verb::Backup | Verb::Cancel => {
                self.on_data(verb).await
            }
            Verb::Reboot => self.reboot().await,
            _ if verb >= Verb::Release => self.on_shop(verb).await,
            Verb::Rename => self.rename().await,
            Verb::Volume => self.on_volume().await,
            _ => self.simple(verb).await,
        }
        self.world.desk().overlaps.end(verb);
    }

    pub(super) fn say(&self, what: fmt::Arguments<'_>) {
        self.world.events.note(format_args!("operator: {}. {what}", self.number));
    }

    /// The leader's answer, if it is a success.
    pub(super) async fn ask<T, F>(&self, call: impl FnOnce(ControlApi) -> F) -> Option<T>
    where
        T: Send + 'static,
        F: Future<Output = Result<T, ControlError>> + Send + 'static,
    {
        let leader = self.world.managers.leader()?;
        let answer = tokio::time::timeout(PATIENCE, leader.life.spawn(call(leader.core.control())))
            .await
            .ok()?
            .ok()?;
        answer
            .inspect_err(|error| {
                self.world.events.note(format_args!("operator: {} fails: {error}", self.number))
            })
            .ok()
    }

    pub(super) fn console(&self, control: ControlApi) -> Console {
        Console::new(&self.world, control)
    }

    pub(super) async fn submit<I: Intent<Outcome: Sync> + 'static>(
        &self,
        intent: I,
    ) -> Option<Decision<I::Outcome>> {
        self.ask(|control| {
            let console = self.console(control);
            async move { console.submit(intent).await }
        })
        .await
    }

    pub(super) async fn deploy(&self) -> bool {
        let spec = self.world.desk().file.spec();
        let call = |control| {
            let console = self.console(control);
            async move { console.deploy(spec, None).await }
        };
        self.ask(call).await.is_some()
    }

    pub(super) async fn add_target(&self) {
        self.ask(|control| async move { control.put_backup_target(target()).await }).await;
    }

    async fn roll_back(&self) {
        self.say(format_args!("stack rollback"));
        let Some(Decision { before, after, .. }) = self.submit(stack_rollback(STACK)).await else { return };
        for old in before.stack_services(STACK).iter().flat_map(|service| &service.spec.volume_policies) {
            let services = after.stack_services(STACK);
            let is_mounted =
                services.iter().flat_map(|it| it.spec.named_volumes()).any(|it| it.1.name == old.volume);
            let new = || {
                services.iter().flat_map(|it| &it.spec.volume_policies).filter(|it| it.volume == old.volume)
            };
            let is_kept = new().any(|it| it.copies >= old.copies)
                && new().any(|it| it.backup.is_some() >= old.backup.is_some());
            if is_mounted && !is_kept {
                self.world.violate(&format!("a rollback has ended the protection of volume {}", old.volume));
            }
        }
    }

    /// The commands that are one call.
    async fn simple(&self, verb: Verb) {
        let choices: &[&str] = match verb {
            Verb::StackRm => &["stack rm"],
            Verb::Scale => &["service scale"],
            Verb::Service => &["service create", "service rm", "service rollback", "service rebalance"],
            Verb::Pause => {
                &["stack pause", "stack resume", "service pause", "service resume", "service promote"]
            }
            Verb::Job => &["job run", "job run", "job stop"],
            Verb::Secret => &["secret", "config"],
            Verb::Network => &["network create", "network rm", "network prune"],
            Verb::Swarm => &["swarm update", "stack allow"],
            _ => &["target add", "target rm", "target pause", "target resume", "backup now"],
        };
        let (words, count) = (self.choices.one_of(choices), self.choices.below(5));
        let file = self.world.desk().file.clone();
        self.say(format_args!("{words} ({count})"));
        let name = file.database();
        let updates =
            if words.starts_with("stack") { Updates::OfStack(STACK) } else { Updates::OfService(name) };
        let call = |console: Console| async move {
            let control = &console.control;
            match words {
                "stack rm" => console.submit(RemoveStack { name: STACK.into() }).await.map(drop),
                "service scale" if count == 0 => {
                    console.submit(StopService { reference: name.into(), with: Vec::new() }).await.map(drop)
                }
                "service scale" => console.scale(name, count).await,
                "service create" => {
                    let intent = CreateService::new(file.service("app_extra", &[0]).into(), &console.ids())?;
                    console.submit(intent).await.map(drop)
                }
                "service rm" => {
                    console.submit(RemoveService { reference: name.into(), with: Vec::new() }).await.map(drop)
                }
                "service rollback" => console.submit(service_rollback(name)).await.map(drop),
                "service rebalance" => control.rebalance_service(name, false).await.map(drop),
                "stack pause" | "service pause" => control.pause_updates(updates).await.map(drop),
                "stack resume" | "service resume" => control.resume_updates(updates).await.map(drop),
                "service promote" => control.promote_canary(name).await.map(drop),
                "job run" => control.run_job(JOB).await.map(drop),
                "job stop" => control.stop_job(JOB).await.map(drop),
                "secret" => content::<SecretId>(control, count).await,
                "config" => content::<ConfigId>(control, count).await,
                _ => setting(control, words, count).await,
            }
        };
        self.ask(|control| call(self.console(control))).await;
    }
}

pub(super) fn stack_rollback(name: &str) -> RollBackStack {
    RollBackStack { name: name.into(), revision: None, request: RevisionRequest::default() }
}

pub(super) fn service_rollback(name: &str) -> RollBackService {
    RollBackService { reference: name.into(), version: None, options: Default::default() }
}

fn target() -> BackupTarget {
    BackupTarget::new(TARGET, "/backups")
}

async fn content<I: ContentKind>(control: &ControlApi, choice: u64) -> Result<(), ControlError> {
    let spec = ContentSpec { name: "note".into(), ..ContentSpec::default() };
    let text = |byte: u8| Content(vec![byte]);
    // It may be there already.
    drop(control.create_content::<I>(spec.clone(), text(1)).await);
    match choice {
        0 => control.update_content::<I>("note", None, spec, None).await,
        1 => control.purge_content::<I>("note").await.map(drop),
        2 => control.remove_content::<I>("note").await,
        _ => control.rotate_content::<I>("note", None, text(2), Default::default()).await.map(drop),
    }
}

async fn setting(control: &ControlApi, words: &str, count: u64) -> Result<(), ControlError> {
    match words {
        "network create" => control
            .create_network(NetworkSpec { name: "spare".into(), ..NetworkSpec::default() })
            .await
            .map(drop),
        "network rm" => control.remove_network("spare").await,
        "network prune" => control.prune_networks(|_| true).await.map(drop),
        "swarm update" => {
            let Some(cluster) = control.view().cluster().cloned() else { return Ok(()) };
            let spec = skep_model::ClusterSpec { task_history_per_slot: count, ..cluster.spec.clone() };
            control.update_cluster(cluster.meta.version, spec, Rotation::default()).await
        }
        "stack allow" => control.change_grants(STACK, &[Grant::new(GrantKind::Volume, "rows")], &[]).await,
        "target add" => control.put_backup_target(target()).await,
        "target rm" => control.remove_backup_target(TARGET, true).await,
        "backup now" => control.back_up_swarm(TARGET).await,
        _ => control.pause_backup_target(TARGET, words == "target pause").await,
    }
}
