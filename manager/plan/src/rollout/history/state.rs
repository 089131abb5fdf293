//! Says whether a stack runs one revision.

use std::fmt;
use std::sync::Arc;

use skep_model::{ReleaseState, RevisionCause, RevisionOutcome, STOPPED_LABEL, Service};
use skep_store::View;

use crate::rollout::release::{has_new_task, runs_once, stand_in};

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
        let mut found: Vec<&str> = services
            .iter()
            .filter(|service| fits(service))
            .map(|service| service.spec.name.as_str())
            .collect();
        found.sort_unstable();
        found.join(", ")
    };
    let stuck = names(&|service| service.update.as_ref().is_some_and(|update| update.state.is_paused()));
    if !stuck.is_empty() {
        let reason = format!("the update of {stuck} has failed and is paused");
        let is_partly_done = services.iter().any(|service| runs_new_version(view, name, service));
        return if is_partly_done { StackState::Mixed(reason) } else { StackState::Failed(reason) };
    }
    if !names(&|service| service.update.as_ref().is_some_and(|update| update.held)).is_empty() {
        return StackState::Paused;
    }
    let mut records =
        view.stack_revisions(name).rev().filter(|revision| revision.cause != RevisionCause::ServiceRollback);
    let (Some(last), before) = (records.next(), records.next()) else { return StackState::Deployed };
    let failed_deployment = view
        .stack_revisions(name)
        .rfind(|revision| revision.cause.sets_whole_stack())
        .filter(|revision| revision.outcome == RevisionOutcome::Failed);
    let went_back = |service: &Service| {
        service
            .update
            .as_ref()
            .is_some_and(|update| update.state.is_rollback() && update.first_failure.is_some())
    };
    let is_in_failed_deployment = |service: &Service| {
        failed_deployment
            .and_then(|record| record.service(&service.spec.name))
            .is_some_and(|recorded| recorded.watched)
    };
    let is_back =
        |service: &Service| service.update.as_ref().is_some_and(|update| update.state.is_rollback());
    // One that depends on a service which was rolled back still runs its old version.
    let is_new = |service: &Service| !is_back(service) && stand_in(view, service).is_none();
    let old = names(&|service| is_in_failed_deployment(service) && is_back(service));
    let new = names(&|service| is_in_failed_deployment(service) && is_new(service));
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
            if services.iter().any(|service| service.releases.wanted.state == ReleaseState::Failed) =>
        {
            StackState::Failed(failure(last.revision, &last.error))
        }
        (_, RevisionCause::AutomaticRollback) => StackState::RolledBack(
            before.map(|revision| failure(revision.revision, &revision.error)).unwrap_or_default(),
        ),
        _ if is_stopped(view, &services) => StackState::Stopped,
        _ => StackState::Deployed,
    }
}

/// Whether it has tasks of a failed update, or has been updated by a deployment that has failed.
fn runs_new_version(view: &View, stack: &str, service: &Service) -> bool {
    if service.update.as_ref().is_some_and(|update| update.state.is_paused()) {
        return has_new_task(view, service);
    }
    let deployment = view.stack_revisions(stack).rfind(|revision| revision.cause.sets_whole_stack());
    let is_changed = deployment.is_some_and(|record| {
        record.outcome != RevisionOutcome::Succeeded
            && record.service(&service.spec.name).is_some_and(|recorded| recorded.watched)
    });
    let went_back = service.update.as_ref().is_some_and(|update| update.state.is_rollback());
    is_changed && !went_back && stand_in(view, service).is_none()
}

fn is_stopped(view: &View, services: &[&Arc<Service>]) -> bool {
    services.iter().any(|service| service.spec.labels.contains_key(STOPPED_LABEL))
        && services.iter().all(|service| {
            service.spec.mode.replicas() == Some(0) || runs_once(view, service) || service.spec.mode.is_job()
        })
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
