//! The promises of docs/releases.md, updates.md and jobs.md. It shares no code with the planners.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use skep_executor::fake::{FakeContainer, FakeEvent};
use skep_model::{
    Availability, NodeMessage, NodeState, RevisionOutcome, Service, ServiceId, Task, TaskAssignment, TaskId,
    TaskState, UpdateOrder,
};
use skep_store::View;

use super::file::{IMPORT, REPORT, SHOP, ShopFile, image, is_good, webs};
use super::settings::{Effect, Requests};
use crate::programs::Programs;
use crate::world::World;

#[derive(Debug, Default)]
pub(in crate::operator) struct ReleaseLedger {
    pub(super) requests: Requests,
    /// The migrations that have started and not succeeded.
    migrations: Vec<TaskAssignment>,
    /// The images whose migration has succeeded.
    migrated: BTreeSet<String>,
    /// The services that have run a good release in all their slots.
    pub(super) have_served: BTreeSet<ServiceId>,
    /// The slots whose good task was stopped, and that have had no running one since.
    emptied: BTreeSet<(ServiceId, u32)>,
    /// The task of each run and step, unless its node was lost.
    runs: BTreeMap<(ServiceId, u64), TaskId>,
    /// The tasks of runs that a command has ended. A later write stops them.
    cancelled: BTreeSet<TaskId>,
    before: Option<View>,
}

pub(super) fn serves(task: &Task) -> bool {
    task.is_wanted() && task.status.state == TaskState::Running
}

fn describe(service: &Service) -> String {
    let Service { spec, spec_version, proven, .. } = service;
    let update = service.update.as_ref().map_or("", |update| &update.message);
    format!(
        "{} wants {:?} of {} as version {spec_version}, {proven} is proven, {:?}; {update}",
        spec.name,
        spec.mode.replicas(),
        image(spec),
        (service.releases.wanted.cause, service.releases.wanted.state)
    )
}

fn is_lost(view: &View, task: &Task) -> bool {
    task.node.and_then(|id| view.node(id)).is_none_or(|node| node.status.state == NodeState::Down)
}

/// Whether managers have told it to stop between two states, although its node is there.
fn was_stopped(before: &View, after: &View, task: &Task) -> bool {
    let is_stopped =
        |it: &Task| !it.is_wanted() && matches!(it.status.state, TaskState::Running | TaskState::Shutdown);
    serves(task)
        && after.task(task.id).is_some_and(|it| is_stopped(it))
        && !is_lost(before, task)
        && !is_lost(after, task)
}

impl ReleaseLedger {
    pub(in crate::operator) fn check(
        &mut self,
        world: &World,
        programs: &Programs,
        view: &View,
        file: &ShopFile,
    ) -> Result<(), String> {
        self.check_migrations(world, programs)?;
        let before = self.before.replace(view.clone());
        let Some(before) = before.filter(|it| it.version() != view.version() && view.has_stack(SHOP)) else {
            return Ok(());
        };
        for service in view.stack_services(SHOP).into_iter().filter(|it| !it.spec.mode.is_job()) {
            let line = describe(service);
            if before.service(service.id).is_none_or(|old| describe(old) != line) {
                world.events.note(format_args!("{line}"));
            }
        }
        self.requests.checked = before.version();
        self.requests.check(&before, view, programs.now)?;
        self.check_runs(&before, view, programs.now)?;
        self.check_history(&before, view)?;
        webs(&before).into_iter().try_for_each(|web| match view.service(web.id) {
            Some(web) => self.check_serving(&before, view, web, file),
            None => self.check_pruned(&before, view, web, programs.now),
        })
    }

    /// No task runs a release whose migration has not succeeded, not even a dependant's.
    fn check_migrations(&mut self, world: &World, programs: &Programs) -> Result<(), String> {
        let started = programs
            .events
            .iter()
            .filter(|(event, task)| *event == FakeEvent::Started && task.spec.stack() == Some(SHOP));
        let started =
            started.map(|(_, task)| task).filter(|task| ![IMPORT, REPORT].contains(&task.spec.name.as_str()));
        let (steps, mut others): (Vec<_>, Vec<_>) = started.partition(|task| task.spec.mode.is_job());
        self.migrations
            .extend(steps.into_iter().filter(|task| task.spec.name.ends_with("pre_start")).cloned());
        let machines = world.agents.machines();
        let has_succeeded = |task: &mut TaskAssignment| {
            machines.iter().any(|(_, it)| it.container(task.id) == Some(FakeContainer::Ended(0)))
        };
        for step in self.migrations.extract_if(.., has_succeeded) {
            self.migrated.insert(image(&step.spec).into());
        }
        others.retain(|task| !self.migrated.contains(image(&task.spec)));
        others.first().map_or(Ok(()), |task| {
            Err(format!(
                "unmigrated release: task {} of {} runs {}",
                task.id,
                task.spec.name,
                image(&task.spec)
            ))
        })
    }

    /// A run, step or one-off command is neither repeated nor stopped unasked.
    fn check_runs(&mut self, before: &View, after: &View, now: Duration) -> Result<(), String> {
        let ids =
            |it: &Service| [if it.spec.mode.is_job() { it.id } else { it.id.steps() }, it.id.one_offs()];
        for (service, id) in after.stack_services(SHOP).into_iter().flat_map(|it| ids(it).map(|id| (it, id)))
        {
            if service.is_between_runs() && self.requests.allow(Effect::StoppedRun, now) {
                self.cancelled.extend(after.wanted_tasks(id).map(|task| task.id));
            }
            let stopped = before
                .wanted_tasks(id)
                .find(|task| was_stopped(before, after, task) && !self.cancelled.contains(&task.id));
            if let Some(task) = stopped.filter(|_| !self.requests.allow(Effect::StoppedRun, now)) {
                let why = after.task(task.id).and_then(|it| it.dismissed.clone());
                return Err(format!("run killed: task {} of {}: {why:?}", task.id, service.spec.name));
            }
            // Without a schedule, a job starts again if its node is lost.
            for task in
                before.wanted_tasks(id).filter(|task| service.spec.name == IMPORT && is_lost(after, task))
            {
                self.runs.retain(|_, own| *own != task.id);
            }
            for task in after.wanted_tasks(id).filter(|task| serves(task) && !is_lost(after, task)) {
                if *self.runs.entry((id, task.spec_version)).or_insert(task.id) != task.id {
                    return Err(format!("run repeated: task {} of {}", task.id, service.spec.name));
                }
            }
        }
        Ok(())
    }

    /// A deployment that is reported to have succeeded has.
    fn check_history(&self, before: &View, after: &View) -> Result<(), String> {
        let has_succeeded = |view: &View, number| {
            view.stack_revision(SHOP, number).is_some_and(|it| it.outcome == RevisionOutcome::Succeeded)
        };
        let new = after.stack_revisions(SHOP).filter(|it| {
            it.cause.sets_whole_stack()
                && has_succeeded(after, it.revision)
                && !has_succeeded(before, it.revision)
        });
        for record in new {
            let mut specs = record.services.iter().filter_map(|it| after.release(it.id, it.spec_version));
            if let Some(bad) = specs.find(|it| !it.spec.routes.is_empty() && !is_good(&it.spec)) {
                return Err(format!("false success: revision {} has {}", record.revision, image(&bad.spec)));
            }
        }
        Ok(())
    }

    /// No more good tasks are stopped without a successor than the update order allows, while any host could take one.
    fn check_serving(
        &mut self,
        before: &View,
        after: &View,
        web: &Service,
        file: &ShopFile,
    ) -> Result<(), String> {
        let works = |view: &View, task: &Task| view.task_spec(task).is_some_and(|spec| is_good(spec));
        let is_whole = after.wanted_tasks(web.id).all(|task| serves(task) && works(after, task));
        let has_lasted = after.stack_revisions(SHOP).any(|it| {
            it.outcome == RevisionOutcome::Succeeded
                && it.services.iter().any(|it| it.id == web.id && it.watched)
        });
        self.have_served
            .extend((is_whole && has_lasted && after.task_counts(web.id).wanted > 0).then_some(web.id));
        let has_room = |view: &View| {
            view.nodes().any(|it| {
                it.manager.is_none()
                    && it.status.state == NodeState::Ready
                    && it.status.message == NodeMessage::None
                    && it.spec.availability == Availability::Active
            })
        };
        let is_served = |view: &View, slot, old| {
            view.wanted_in_slot(web.id, slot).any(|it| serves(it) && Some(it.id) != old)
        };
        self.emptied.retain(|&(id, slot)| {
            id != web.id
                || (has_room(after)
                    && after.wanted_in_slot(id, slot).next().is_some()
                    && !is_served(after, slot, None))
        });
        let allowed = if file.update.order == UpdateOrder::StartFirst { 0 } else { file.update.parallelism };
        for task in
            before.wanted_tasks(web.id).filter(|task| works(before, task) && was_stopped(before, after, task))
        {
            let is_scaled = after.task(task.id).is_some_and(|it| it.desired == TaskState::Remove);
            if is_scaled
                || [before, after]
                    .iter()
                    .any(|view| !has_room(view) || is_served(view, task.slot, Some(task.id)))
            {
                continue;
            }
            self.emptied.insert((web.id, task.slot));
            if self.emptied.iter().filter(|(id, _)| *id == web.id).count() as u64 > allowed {
                let why = after.task(task.id).and_then(|it| it.dismissed.clone());
                return Err(format!(
                    "too few serve: task {} in slot {} is stopped: {why:?}; the tasks are {}",
                    task.id,
                    task.slot,
                    describe_tasks(after, web)
                ));
            }
        }
        Ok(())
    }

    /// A service that serves or has served is pruned only when another has taken over, even if it is stopped.
    fn check_pruned(&self, before: &View, after: &View, web: &Service, now: Duration) -> Result<(), String> {
        let is_up = |view: &View, web: &Service| {
            view.wanted_tasks(web.id)
                .any(|task| serves(task) && view.task_spec(task).is_some_and(|it| is_good(it)))
        };
        let is_renamed = webs(after).iter().any(|other| other.spec.name > web.spec.name);
        let is_replaced = webs(after).iter().any(|other| is_up(before, other) || is_up(after, other));
        match (is_up(before, web) || self.have_served.contains(&web.id))
            && is_renamed
            && !is_replaced
            && !self.requests.allow(Effect::Rollback, now)
        {
            true => Err(format!("pruned early: {} is removed while nothing else serves", web.spec.name)),
            false => Ok(()),
        }
    }
}

fn describe_tasks(view: &View, service: &Service) -> String {
    let describe = |task: &Arc<Task>| {
        let Task { slot, spec_version, desired, node, timeline, restarts, dismissed, status, .. } = &**task;
        let error = &status.error;
        format!(
            "slot {slot}, version {spec_version}, to be {desired} on {node:?}: {timeline:?} {error:?} {restarts:?} {dismissed:?}"
        )
    };
    Vec::from_iter(view.service_tasks(service.id).map(describe)).join("; ")
}
