//! The commands about the shop, and whether their answers are true.

use std::time::Duration;

use skep_manager::intent::services::{RestartService, UpdateService};
use skep_manager::intent::stacks::RemoveStack;
use skep_manager::{ControlError, Updates};
use skep_model::{
    Content, ContentSpec, OneOff, RevisionOutcome, SUSPENDED_LABEL, SecretId, Service, ServiceSpec,
};
use skep_store::View;

use super::file::{IMPORT, REPORT, SECRET, SHOP, ShopFile, WORKER, image, is_good, webs};
use super::ledger::serves;
use super::settings::{Effect, Request};
use crate::mover::{until, view};
use crate::operator::commands::{Command, service_rollback, stack_rollback};
use crate::operator::console::Console;
use crate::operator::script::RECOVERY;
use crate::operator::writes::Verb;

const SECOND: Duration = Duration::from_secs(1);

impl Command {
    /// Deploys the first release, and gives it some time to succeed.
    pub(in crate::operator) async fn open_shop(&self, file: ShopFile) {
        self.say(format_args!("stack deploy {file:?}"));
        self.world.desk().shop = file;
        let secret = ContentSpec { name: SECRET.into(), ..ContentSpec::default() };
        while view(&self.world).is_none_or(|view| !view.has_stack(SHOP)) {
            let secret = secret.clone();
            self.ask(
                |control| async move { control.create_content::<SecretId>(secret, Content(vec![0])).await },
            )
            .await;
            self.release().await;
            tokio::time::sleep(SECOND).await;
        }
        until(&self.world, 12 * SECOND, has_succeeded).await;
    }

    /// With all hosts back, what has served does so again by itself. Then a good release must succeed.
    pub(in crate::operator) async fn close_shop(&self) {
        let world = &self.world;
        let has_healed =
            |view: &View| view.stack_services(SHOP).iter().all(|service| self.has_healed(view, service));
        let needs_manual_start = world.desk().shop.needs_manual_start;
        if needs_manual_start {
            self.say(format_args!("start {WORKER}"));
            while self.request(None, |console| call(console, "start", WORKER.to_owned(), 0)).await.is_none() {
                tokio::time::sleep(SECOND).await;
            }
        }
        if !until(world, RECOVERY, has_healed).await {
            return world.violate(&format!("not healed: {}", self.shop_state()));
        }
        world.desk().shop.finish();
        while !self.release().await {
            tokio::time::sleep(SECOND).await;
        }
        let last = world.desk().shop.image();
        let is_released = |view: &View| {
            let mut tasks = view
                .stack_services(SHOP)
                .into_iter()
                .filter(|it| it.spec.name != REPORT)
                .flat_map(|it| view.wanted_tasks(it.id));
            has_succeeded(view)
                && webs(view).len() == 1
                && tasks.all(|task| view.task_spec(task).is_some_and(|it| image(it) == last))
        };
        if !until(world, RECOVERY, is_released).await {
            return world.violate(&format!("not released: {}", self.shop_state()));
        }
        while view(world).is_none_or(|view| view.has_stack(SHOP)) {
            self.submit(RemoveStack { name: SHOP.into() }).await;
            tokio::time::sleep(SECOND).await;
        }
    }

    pub(in crate::operator) async fn on_shop(&self, verb: Verb) {
        let choices: &[&str] = match verb {
            Verb::Release => {
                let release = self.world.desk().shop.edit(&self.choices);
                self.say(format_args!("stack deploy {release}"));
                self.release().await;
                return;
            }
            Verb::Undo => &["service rollback", "stack rollback", "follow advice"],
            Verb::Resize => &["scale", "stop and start"],
            Verb::Renew => &["restart", "restart", "start"],
            Verb::Rotate => &["secret update"],
            Verb::Steer => &["pause", "resume", "promote", "service run", "job run", "job stop", "step stop"],
            _ => &["job suspend", "job resume", "route pause", "route resume"],
        };
        let words = self.choices.one_of(choices);
        let count = self.choices.between(1, 5);
        let Some(web) = view(&self.world).and_then(|view| Some(webs(&view).pop()?.spec.name.clone())) else {
            return;
        };
        let is_worker = matches!(verb, Verb::Resize | Verb::Renew) && self.choices.sometimes("worker", 3);
        let name = if is_worker { WORKER.to_owned() } else { web };
        self.say(format_args!("{words} {name} ({count})"));
        let effect = match verb {
            Verb::Undo => Some(Effect::Rollback),
            Verb::Resize => Some(Effect::Replicas),
            Verb::Suspend => Some(Effect::Suspension),
            _ => words.ends_with(" stop").then_some(Effect::StoppedRun),
        };
        if words == "stop and start" {
            self.request(effect, |console| call(console, words, name.clone(), 0)).await;
            tokio::time::sleep(self.choices.millis(100, 4_000)).await;
        }
        let views = self.request(effect, |console| call(console, words, name.clone(), count)).await;
        if let Some((before, after)) = views.filter(|_| verb == Verb::Undo) {
            self.check_rollback(&before, &after, &name);
        }
    }

    async fn release(&self) -> bool {
        let spec = self.world.desk().shop.spec();
        let is_project = spec.services.iter().any(skep_model::ServiceSpec::keeps_data);
        let origin = is_project.then(skep_manager::ProjectOrigin::default);
        self.request(Some(Effect::Deployment), |console| async move { console.deploy(spec, origin).await })
            .await
            .is_some()
    }

    /// Tells the ledger for how long the command may take effect: without an answer, a minute more.
    async fn request<T, F>(&self, effect: Option<Effect>, call: impl FnOnce(Console) -> F) -> Option<T>
    where
        T: Send + 'static,
        F: Future<Output = Result<T, ControlError>> + Send + 'static,
    {
        let allow = |until, version| {
            let request = effect.map(|effect| (self.number, Request { effect, until, version }));
            self.world.desk().releases.requests.given.extend(request);
        };
        allow(Duration::MAX, 0);
        let answer = self.ask(|control| {
            let call = call(self.console(control.clone()));
            async move {
                match call.await {
                    Err(ControlError::Precondition(_)) => Ok((None, 0)),
                    result => result.map(|it| (Some(it), control.view().version())),
                }
            }
        });
        let answer = answer.await;
        let rest = if answer.is_some() { SECOND / 10 } else { 60 * SECOND };
        let (answer, version) = answer.unwrap_or_default();
        allow(self.world.events.elapsed() + rest, version);
        answer
    }

    /// A rollback leads to a release that works, if there has been one.
    fn check_rollback(&self, before: &View, after: &View, name: &str) {
        let Some((old, new)) = before.service_named(name).zip(after.service_named(name)) else { return };
        let is_back = new.update.as_ref().is_some_and(|update| update.state.is_rollback());
        // A stack's rollback removes a service that its target lacks. That keeps its spec, without replicas, until its step has ended.
        if new.pruned.is_some() && new.spec.mode.replicas() == Some(0) {
            return;
        }
        let ledger = &self.world.desk().releases;
        if new.spec_version == old.spec_version + 1
            && is_back
            && ledger.have_served.contains(&new.id)
            && !is_good(&new.spec)
        {
            self.world.violate(&format!(
                "bad rollback: {name} went from {} to {}",
                image(&old.spec),
                image(&new.spec)
            ));
        }
    }

    /// Whether each slot runs a good release, and has been restarted if that was asked.
    fn has_healed(&self, view: &View, service: &Service) -> bool {
        let ledger = &self.world.desk().releases;
        let specs = || view.wanted_tasks(service.id).filter_map(|task| Some((task, view.task_spec(task)?)));
        // The restart itself may have failed, or have been paused.
        let is_restarted = |spec: &ServiceSpec| {
            spec.task.force_update >= service.spec.task.force_update
                || service
                    .update
                    .as_ref()
                    .is_some_and(|it| it.held || it.failures > 0 && is_good(&service.spec))
        };
        let is_served = |slot| {
            specs()
                .any(|(task, spec)| task.slot == slot && serves(task) && is_good(spec) && is_restarted(spec))
        };
        !ledger.have_served.contains(&service.id) || view.wanted_slots(service.id, 1).all(is_served)
    }

    fn shop_state(&self) -> String {
        let Some(view) = view(&self.world) else { return "nobody leads".into() };
        let service = |service: &Service| {
            let tasks = view.wanted_tasks(service.id).map(|task| {
                let spec = view.task_spec(task).map(|spec| (image(spec), spec.task.force_update));
                format!(
                    "{}: version {} {spec:?} {}/{} {}",
                    task.slot,
                    task.spec_version,
                    task.status.state,
                    task.desired,
                    task.status.error_text()
                )
            });
            let update = service.update.as_ref().map(|it| (&it.message, it.held));
            format!(
                "\n{} wants {} as version {}, {update:?}: {:?}",
                service.spec.name,
                image(&service.spec),
                service.spec_version,
                Vec::from_iter(tasks)
            )
        };
        let last = view
            .stack_revisions(SHOP)
            .next_back()
            .map(|it| format!("{} {} {}", it.cause, it.outcome, it.error));
        last.into_iter().chain(view.stack_services(SHOP).iter().map(|it| service(it))).collect()
    }
}

fn has_succeeded(view: &View) -> bool {
    view.stack_revisions(SHOP).next_back().is_some_and(|it| it.outcome == RevisionOutcome::Succeeded)
}

/// Returns the leader's state before and afterwards.
async fn call(console: Console, words: &str, name: String, count: u64) -> Result<(View, View), ControlError> {
    let control = &console.control;
    let before = control.view();
    let words = match words {
        "follow advice" => match skep_manager::rollback_advice(&before, before.find_service(&name)?) {
            Some(advice) if advice.starts_with("skep stack rollback") => "stack rollback",
            Some(_) => "service rollback",
            None => return Ok((before.clone(), before)),
        },
        words => words,
    };
    match words {
        "service rollback" => console.submit(service_rollback(&name)).await.map(drop),
        "stack rollback" => console.submit(stack_rollback(SHOP)).await.map(drop),
        "scale" | "stop and start" => console.scale(&name, count).await,
        "restart" | "start" => {
            console.submit(RestartService { reference: name, only_dead: words == "start" }).await.map(drop)
        }
        "secret update" => control
            .rotate_content::<SecretId>(SECRET, None, Content(count.to_string().into()), Default::default())
            .await
            .map(drop),
        "pause" => control.pause_updates(Updates::OfStack(SHOP)).await.map(drop),
        "resume" => control.resume_updates(Updates::OfStack(SHOP)).await.map(drop),
        "promote" => control.promote_canary(&name).await.map(drop),
        "service run" => {
            let mut one_off = OneOff { detached: true, ..OneOff::default() };
            one_off.process.command.command.push(crate::programs::SLOW.into());
            control.create_one_off(&name, &one_off).await.map(drop)
        }
        "job run" => control.run_job(REPORT).await.map(drop),
        "job stop" => match before
            .service_named(&name)
            .and_then(|it| Some(before.wanted_tasks(it.id.one_offs()).next()?.id))
        {
            Some(one_off) => control.stop_one_off(one_off).await,
            None => control.stop_job(IMPORT).await.map(drop),
        },
        "step stop" => control.stop_job(&name).await.map(drop),
        "route pause" | "route resume" => control.pause_routes(&name, words == "route pause").await.map(drop),
        _ => {
            let job = before.find_service(REPORT)?;
            let mut spec = ServiceSpec::clone(&job.spec);
            spec.labels.remove(SUSPENDED_LABEL);
            spec.labels.extend((words == "job suspend").then(|| (SUSPENDED_LABEL.into(), "true".into())));
            console.submit(UpdateService::new(REPORT, Some(job.meta.version), spec.into())?).await.map(drop)
        }
    }?;
    Ok((before, control.view()))
}
