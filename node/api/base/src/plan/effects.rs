//! Says what the change of a service does to its tasks.

use std::collections::BTreeSet;

use skep_manager::{Staleness, begins_with_canary};
use skep_model::units::compact_duration;
use skep_model::{
    CanaryState, HealthTest, ReleaseState, Service, ServiceSpec, Ticks, Timestamp, UpdateOrder,
};
use skep_rest::PlanStep;
use skep_store::View;

/// The beginnings of the keys that running tasks do not depend on.
const OF_SERVICE: [&str; 8] = [
    "deploy.replicas",
    "deploy.labels",
    "deploy.update_config",
    "deploy.rollback_config",
    "deploy.endpoint_mode",
    "depends_on",
    "pre_start",
    "x-skep",
];
/// Number of scheduled times that are shown.
const TICKS_SHOWN: usize = 3;

/// `view` is the state right after the change. `waiting` are the tasks that would fit on no node, and why.
pub(super) fn describe(
    view: &View,
    now: Timestamp,
    old: Option<&Service>,
    new: &Service,
    waiting: Option<&(usize, String)>,
    step: &mut PlanStep,
) {
    if step.action == "keep" {
        step.action = "update".into();
        let goes_on =
            old.and_then(|old| old.update.as_ref()).is_some_and(|update| update.shown_state().is_paused());
        let has_login = old.is_some_and(|old| old.registry_login != new.registry_login);
        let has_failed = old.is_some_and(|old| old.releases.wanted.state == ReleaseState::Failed);
        let is_retried = has_failed && new.releases.wanted.state != ReleaseState::Failed;
        if goes_on {
            step.notes.push("Its paused update continues.".into());
        } else if is_retried {
            step.notes.push("Its release has failed, and is tried again.".into());
        }
        step.notes.extend(has_login.then(|| "It gets a new registry login.".into()));
    }
    step.dangers
        .extend(waiting.map(|(count, why)| format!("{} would not start: {why}.", tasks(*count as u64))));
    if let Some(steps) =
        new.pre_start.as_ref().filter(|steps| steps.version == new.spec_version && steps.is_running())
    {
        let first = if steps.holds_tasks { " before any new task" } else { "" };
        let shared = old.is_some() && !new.spec.written_volumes(new.id, 1).is_empty();
        let beside = if shared { ", while the old tasks still use the same volumes" } else { "" };
        step.notes.push(format!("Its pre_start steps run{first}{beside}."));
    }
    if new.update.as_ref().is_some_and(|update| update.is_trial() && update.canary == CanaryState::Failed) {
        step.notes.push("Its canary is rejected, and the update is rolled back.".into());
    } else if !new.spec.mode.is_job() {
        step.notes.extend(trial(view, new));
        restarts(view, new, step);
    } else if let Some(ticks) = new.spec.schedule.as_deref().and_then(|schedule| Ticks::of(schedule).ok()) {
        let next = std::iter::successors(ticks.after(now), |tick| ticks.after(*tick)).take(TICKS_SHOWN);
        step.notes.push(format!(
            "It runs next at {}.",
            next.map(|tick| ticks.shown(tick)).collect::<Vec<_>>().join(", ")
        ));
    } else if old.is_some_and(|old| old.job != new.job) {
        step.dangers.push("The job runs again.".into());
    }
    step.notes.extend(unlike_compose(&new.spec).filter(|_| old.is_none()));
    if new.spec.stays_home()
        && view.node_count() > 1
        && old.is_none_or(|old| old.spec.home() != new.spec.home())
        && let Some(home) = new.spec.home().and_then(|id| view.node(id))
    {
        step.notes.push(format!("Its home is {}: it runs there if it can.", home.description.hostname));
    }
    super::volumes::describe(view, new, step);
    let opened = step.changes.iter().filter(|change| change.field == "ports" && change.before.is_none());
    let opened: Vec<String> = opened.map(|change| format!("Port {} opens.", change.item)).collect();
    step.notes.extend(opened);
}

fn unlike_compose(spec: &ServiceSpec) -> Option<String> {
    let is_checked = spec.task.container.health.as_ref().is_some_and(|it| it.test != HealthTest::Disabled);
    (is_checked && spec.conventions().waits_for_health && spec.stops_unhealthy_tasks())
        .then(|| "Unlike in Compose, a healthy task that turns unhealthy is replaced; healthcheck.retries says how soon.".into())
}

fn trial(view: &View, service: &Service) -> Option<String> {
    service.spec.canary.filter(|_| begins_with_canary(view, service)).map(|canary| {
        format!(
            "A canary first gets {}% of the clients for {}. The old tasks stay until it is promoted.",
            f64::from(canary.share_ppm) / 10_000.0,
            compact_duration(canary.period)
        )
    })
}

fn restarts(view: &View, service: &Service, step: &mut PlanStep) {
    let staleness = Staleness::new(view, service);
    let stale = view.wanted_tasks(service.id).filter(|task| staleness.is_stale(task));
    let slots =
        stale.map(|task| (task.slot, task.node.filter(|_| task.slot == 0))).collect::<BTreeSet<_>>().len()
            as u64;
    step.restarts = slots.min(service.spec.mode.replicas().unwrap_or(slots));
    if step.restarts == 0 {
        return step.notes.extend((step.action == "update").then(|| "No task is restarted.".into()));
    }
    let fields = step.changes.iter().map(|change| change.field.as_str());
    let mut causes: BTreeSet<&str> =
        fields.filter(|field| !OF_SERVICE.iter().any(|key| field.starts_with(key))).collect();
    if causes.len() > 1 {
        causes.remove("ports");
    }
    let why = match Vec::from_iter(causes).join(", ") {
        causes if causes.is_empty() => "they do not have the current settings".to_owned(),
        causes => format!("of {causes}"),
    };
    let config = skep_manager::update_config_of(view, service);
    let is_all = service
        .spec
        .mode
        .replicas()
        .is_some_and(|replicas| config.parallelism == 0 || config.parallelism >= replicas);
    let gap =
        if config.order == UpdateOrder::StopFirst && is_all { " The service is down meanwhile." } else { "" };
    step.notes.push(format!(
        "{} would be replaced ({}), because {why}.{gap}",
        tasks(step.restarts),
        config.order
    ));
}

pub(super) fn tasks(count: u64) -> String {
    format!("{count} task{}", if count == 1 { "" } else { "s" })
}
