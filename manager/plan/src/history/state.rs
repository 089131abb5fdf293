//! Says whether a stack runs one revision.

use std::fmt;
use std::sync::Arc;

use skep_model::{ReleaseState, RevisionCause, RevisionOutcome, STOPPED_LABEL, Service};
use skep_store::View;

use crate::release::{has_new_task, release_state, runs_once, stand_in};

/// How a stack stands with its last deployment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StackState {
    Deployed,
    /// An operator has stopped all its services.
    Stopped,
    Deploying,
    RollingBack,
    /// A user has paused an update.
    Paused,
    /// Some tasks have the new version and some do not, and that will stay so. With the reason.
    Mixed(String),
    /// The last change has failed, and the version before runs.
    RolledBack(String),
    /// The last change has failed.
    Failed(String),
}

pub fn stack_state(view: &View, name: &str) -> StackState {
    let services = view.stack_services(name);
    let names = |fits: &dyn Fn(&Service) -> bool| {
        let mut found: Vec<&str> =
            services.iter().filter(|it| fits(it)).map(|it| it.spec.name.as_str()).collect();
        found.sort_unstable();
        found.join(", ")
    };
    let stuck = names(&|it| it.update.as_ref().is_some_and(|update| update.state.is_paused()));
    if !stuck.is_empty() {
        let reason = format!("the update of {stuck} has failed and is paused");
        let is_partly_done = services.iter().any(|service| runs_new_version(view, name, service));
        return if is_partly_done { StackState::Mixed(reason) } else { StackState::Failed(reason) };
    }
    if !names(&|it| it.update.as_ref().is_some_and(|update| update.held)).is_empty() {
        return StackState::Paused;
    }
    let mut records =
        view.stack_revisions(name).rev().filter(|it| it.cause != RevisionCause::ServiceRollback);
    let (Some(last), before) = (records.next(), records.next()) else { return StackState::Deployed };
    let whole = view
        .stack_revisions(name)
        .rfind(|it| it.cause.is_whole())
        .filter(|it| it.outcome == RevisionOutcome::Failed);
    let went_back = |it: &Service| {
        it.update.as_ref().is_some_and(|update| update.state.is_rollback() && update.first_failure.is_some())
    };
    let of_whole =
        |it: &Service| whole.and_then(|record| record.service(&it.spec.name)).is_some_and(|it| it.watched);
    let is_back = |it: &Service| it.update.as_ref().is_some_and(|update| update.state.is_rollback());
    // One that depends on a service which was rolled back still runs its old version.
    let is_new = |it: &Service| !is_back(it) && stand_in(view, it).is_none();
    let (old, new) = (names(&|it| of_whole(it) && is_back(it)), names(&|it| of_whole(it) && is_new(it)));
    let failure = |revision: u64, error: &str| format!("revision {revision} failed: {error}");
    match (last.outcome, last.cause) {
        _ if !old.is_empty() && !new.is_empty() => {
            StackState::Mixed(format!("rolled back: {old}; on the new version: {new}"))
        }
        (RevisionOutcome::InProgress, RevisionCause::Rollback | RevisionCause::AutomaticRollback) => {
            StackState::RollingBack
        }
        (RevisionOutcome::InProgress, _) => StackState::Deploying,
        (RevisionOutcome::RolledBack, _) => StackState::RolledBack(failure(last.revision, &last.error)),
        (RevisionOutcome::Failed, _) if !names(&went_back).is_empty() => {
            StackState::RolledBack(failure(last.revision, &last.error))
        }
        (RevisionOutcome::Failed, _)
            if services.iter().any(|it| release_state(view, it) == ReleaseState::Failed) =>
        {
            StackState::Failed(failure(last.revision, &last.error))
        }
        (_, RevisionCause::AutomaticRollback) => {
            StackState::RolledBack(before.map(|it| failure(it.revision, &it.error)).unwrap_or_default())
        }
        _ if is_stopped(view, &services) => StackState::Stopped,
        _ => StackState::Deployed,
    }
}

/// Whether it has tasks of a failed update, or has been updated by a deployment that has failed.
fn runs_new_version(view: &View, stack: &str, service: &Service) -> bool {
    if service.update.as_ref().is_some_and(|update| update.state.is_paused()) {
        return has_new_task(view, service);
    }
    let deployment = view.stack_revisions(stack).rfind(|it| it.cause.is_whole());
    let is_changed = deployment.is_some_and(|record| {
        record.outcome != RevisionOutcome::Succeeded
            && record.service(&service.spec.name).is_some_and(|recorded| recorded.watched)
    });
    let went_back = service.update.as_ref().is_some_and(|update| update.state.is_rollback());
    is_changed && !went_back && stand_in(view, service).is_none()
}

fn is_stopped(view: &View, services: &[&Arc<Service>]) -> bool {
    services.iter().any(|it| it.spec.labels.contains_key(STOPPED_LABEL))
        && services
            .iter()
            .all(|it| it.spec.mode.replicas() == Some(0) || runs_once(view, it) || it.spec.mode.is_job())
}

impl StackState {
    /// Why it is not as deployed; empty if nothing is wrong.
    pub fn reason(&self) -> &str {
        match self {
            Self::Mixed(reason) | Self::RolledBack(reason) | Self::Failed(reason) => reason,
            Self::Paused => "an update is paused until you resume it",
            Self::Deployed | Self::Stopped | Self::Deploying | Self::RollingBack => "",
        }
    }
}

impl fmt::Display for StackState {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.pad(match self {
            Self::Deployed => "deployed",
            Self::Stopped => "stopped",
            Self::Deploying => "deploying",
            Self::RollingBack => "rolling back",
            Self::Paused => "paused",
            Self::Mixed(_) => "mixed",
            Self::RolledBack(_) => "rolled back",
            Self::Failed(_) => "failed",
        })
    }
}
