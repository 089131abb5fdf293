//! Explains the state of a stack.

use std::sync::Arc;

use skep_manager::health::problems;
use skep_manager::{StackState, stack_state};
use skep_model::{RevisionCause, Service, StackRevision, Timestamp};
use skep_rest::{Why, WhyLink, rfc3339};
use skep_store::View;

use super::service;

/// Explains a stack by explaining each of its services.
pub(super) fn explain(view: &View, name: &str, now: Timestamp) -> Why {
    let parts: Vec<Why> =
        view.stack_services(name).into_iter().map(|each| service::explain(view, each, now)).collect();
    let bad: Vec<&str> = parts
        .iter()
        .filter(|part| part.state != "ok" && !runs_on_schedule(view, part, now))
        .map(|part| part.name.as_str())
        .collect();
    let release = stack_state(view, name);
    let word = release.to_string();
    let (state, reason) = match bad.as_slice() {
        _ if matches!(release, StackState::Mixed(_) | StackState::RolledBack(_)) => {
            (word.as_str(), release.reason().to_owned())
        }
        [] if parts.is_empty() => ("empty", "it has no services".to_owned()),
        [] => ("ok", format!("{0} of {0} services are in the requested state", parts.len())),
        names => (
            "not ok",
            format!(
                "{} of {} services are not in the requested state: {}",
                names.len(),
                parts.len(),
                names.join(", ")
            ),
        ),
    };
    let stack = view.stack_named(name);
    let link = |record: &Arc<StackRevision>| WhyLink {
        at: rfc3339(record.at),
        by: if matches!(record.cause, RevisionCause::AutomaticRollback | RevisionCause::ServiceRollback) {
            "orchestrator"
        } else {
            "user"
        }
        .into(),
        what: match record.cause {
            RevisionCause::Deployment => format!("stack {name} was deployed as revision {}", record.revision),
            cause => format!("stack {name} got revision {}: {cause}", record.revision),
        },
    };
    let deployed = view
        .stack_revisions(name)
        .rfind(|record| record.cause == RevisionCause::Deployment)
        .map_or(0, |it| it.revision);
    let is_rolled_back = matches!(release, StackState::RolledBack(_));
    let is_mixed = matches!(release, StackState::Mixed(_));
    Why {
        kind: "stack".into(),
        id: stack.map(|stack| stack.id.to_string()).unwrap_or_default(),
        name: name.to_owned(),
        state: state.into(),
        reason,
        chain: view.stack_revisions(name).filter(|record| record.revision >= deployed).map(link).collect(),
        next: if is_mixed {
            format!("deploy a corrected version, or roll back (skep stack rollback {name})")
        } else {
            String::new()
        },
        log_tail: if is_rolled_back { last_lines(view, name).unwrap_or_default() } else { Vec::new() },
        parts,
        ..Why::default()
    }
}

/// A job is `waiting` until its run is complete. For one with a schedule, that is as it should be.
fn runs_on_schedule(view: &View, part: &Why, now: Timestamp) -> bool {
    let is_sound_schedule =
        |job: &Arc<Service>| job.spec.schedule.is_some() && problems(view, job, now).is_empty();
    part.state == "waiting" && view.service_named(&part.name).is_some_and(is_sound_schedule)
}

/// The output of the first task or step that has failed in the last deployment. After a rollback, no service shows it.
fn last_lines(view: &View, name: &str) -> Option<Vec<String>> {
    let deployment = view.stack_revisions(name).rfind(|record| record.cause == RevisionCause::Deployment)?;
    let owners = deployment.services.iter().filter(|it| it.watched).flat_map(|it| [it.id, it.id.steps()]);
    let first =
        owners.flat_map(|id| view.failed_after(id, deployment.at)).min_by_key(|task| task.status.at)?;
    Some(first.status.container.as_ref()?.log_tail.clone())
}
