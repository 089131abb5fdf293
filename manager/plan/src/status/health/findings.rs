//! Turns a service's symptom and its problems into the findings that `doctor` and alerts report.

use std::collections::BTreeSet;

use skep_model::{Check, Finding, Service, TaskState, Timestamp};
use skep_store::View;

use super::{Problem, Shortfall, lost_node, problems};
use crate::rollout::release::runs_once;
use crate::tasks::slots::is_ready;

/// The topics of the findings about missing tasks. They are one problem, whose cause may change while it lasts.
pub(crate) const SHORTFALL_TOPICS: [&str; 8] =
    ["down", "degraded", "crashing", "not-restarted", "never-healthy", "unhealthy", "blocked", "paused"];

/// A shortfall and the problem that causes it are one finding.
pub fn findings(view: &View, service: &Service, now: Timestamp) -> Vec<Finding> {
    let mut problems = problems(view, service, now);
    let mut found = Vec::new();
    if let Some(shortfall) = Shortfall::of(view, service, &problems, now) {
        let cause = problems.extract_if(.., |problem| problem.keeps_tasks_down()).next();
        found.push(of_shortfall(view, service, &shortfall, cause, now));
    }
    found.extend(problems.iter().map(|problem| of_problem(view, service, problem)));
    found
}

/// A task that cannot start may be waiting for a node that is away.
fn of_problem(view: &View, service: &Service, problem: &Problem) -> Finding {
    let finding = problem.finding(view, service);
    if !matches!(problem, Problem::Blocked { .. }) {
        return finding;
    }
    let away = view.service_tasks(service.id).filter_map(|task| Some(lost_node(view, task)?.id));
    finding.on(BTreeSet::from_iter(away))
}

fn of_shortfall(
    view: &View,
    service: &Service,
    shortfall: &Shortfall,
    cause: Option<Problem>,
    now: Timestamp,
) -> Finding {
    let name = &service.spec.name;
    let mut finding = match cause {
        Some(problem) => {
            let finding = of_problem(view, service, &problem);
            let failed = format!("{} ({} of {} ready)", finding.failed, shortfall.ready, shortfall.wanted);
            Finding { failed, ..finding }
        }
        None => Finding::warning(Check::Services, shortfall.headline(name))
            .cause(waiting_task(view, service).unwrap_or_else(|| "its node does not answer".into()))
            .fix(format!("read \"skep why {name}\" and \"skep service logs {name}\""))
            .at(name)
            .about(shortfall.code()),
    };
    if let Some(needed) = dependency_that_is_down(view, service, now) {
        finding.cause += &format!("; {needed}, which it depends on, is down or keeps failing");
        finding.fix = format!("bring {needed} back first: read \"skep why {needed}\"");
    }
    if view.service_tasks(service.id).any(|task| crate::is_on_standby(view, task)) {
        finding.cause += "; if only that node's daemon is silent, its task there still serves";
    }
    let nodes = BTreeSet::from_iter(finding.nodes.iter().chain(&shortfall.lost_nodes).copied());
    Finding { is_outage: shortfall.is_outage(), nodes: nodes.into_iter().collect(), ..finding }
}

fn dependency_that_is_down<'v>(view: &'v View, service: &Service, now: Timestamp) -> Option<&'v str> {
    let required = service.spec.depends_on.iter().filter(|dependency| dependency.required);
    let mut needed = required.filter_map(|dependency| view.service_named(&dependency.service));
    let down = needed.find(|other| {
        !other.spec.mode.is_job()
            && !runs_once(view, other)
            && (!view.wanted_tasks(other.id).any(|task| is_ready(view, task))
                // In a crash loop it is ready now and then.
                || problems(view, other, now).iter().any(|problem| matches!(problem, Problem::Crashing { .. })))
    });
    down.map(|other| other.spec.name.as_str())
}

fn waiting_task(view: &View, service: &Service) -> Option<String> {
    let status = &view.wanted_tasks(service.id).find(|task| task.status.state != TaskState::Running)?.status;
    let reason = status.error.as_ref().map_or_else(|| status.message.to_string(), |error| error.brief());
    let state = status.state.word();
    Some(if reason == state { format!("a task is {state}") } else { format!("a task is {state}: {reason}") })
}
