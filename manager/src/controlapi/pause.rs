//! Pauses and resumes updates.

use std::sync::Arc;

use skep_intent::services::{set_update_held, update_spec};
use skep_model::{Change, RevisionOutcome, Service, ServiceSpec, StackRevision, Timestamp, Transaction};
use skep_store::View;

use super::{ControlApi, ControlError};

/// Whose updates are meant.
#[derive(Clone, Copy, Debug)]
pub enum Updates<'a> {
    /// By name or id.
    OfService(&'a str),
    OfStack(&'a str),
}

impl ControlApi {
    /// Keeps updates and rollbacks from beginning with further tasks. Returns the names of the services.
    ///
    /// # Errors
    /// If none is in progress.
    pub async fn pause_updates(&self, updates: Updates<'_>) -> Result<Vec<String>, ControlError> {
        let pause = |service: &Service| {
            let is_running = service.update.as_ref().is_some_and(|update| update.state.is_running());
            if is_running { Some(Vec::from_iter(set_update_held(service, true))) } else { None }
        };
        self.writer
            .change(|view| {
                let (mut transaction, names) = change_each_service(view, updates, "in progress", pause)?;
                let stack = names.first().and_then(|name| view.service_named(name)?.spec.stack());
                transaction.changes.extend(stack.and_then(|stack| without_time_limit(view, stack)));
                Ok((transaction, names))
            })
            .await
    }

    /// Continues paused updates and rollbacks, also those that a failure has paused. Returns the names of the services.
    ///
    /// # Errors
    /// If none is paused.
    pub async fn resume_updates(&self, updates: Updates<'_>) -> Result<Vec<String>, ControlError> {
        let now = self.env.now();
        self.writer
            .change(|view| {
                change_each_service(view, updates, "that is paused", |service| {
                    resume_update(view, service, now)
                })
            })
            .await
    }
}

/// The change that lifts the time limit of the stack's deployment in progress. Whoever pauses a deployment
/// decides how long it takes.
fn without_time_limit(view: &View, stack: &str) -> Option<Change> {
    let last = view.stack_revisions(stack).next_back()?;
    if last.outcome != RevisionOutcome::InProgress || last.policy.timeout.is_none() {
        return None;
    }
    let mut record = StackRevision::clone(last);
    record.policy.timeout = None;
    Some(Change::Update(record.into()))
}

/// An update to the same spec continues a paused one. None if there is nothing to continue.
fn resume_update(view: &View, service: &Service, now: Timestamp) -> Option<Vec<Change>> {
    let changes = update_spec(view, service, ServiceSpec::clone(&service.spec), now);
    if changes.is_empty() { None } else { Some(changes) }
}

/// Collects the changes for the selected services, and the names of those that `change` applies to. If it
/// applies to none, the error says that there is no update in the `wanted_state`.
fn change_each_service(
    view: &View,
    updates: Updates<'_>,
    wanted_state: &str,
    change: impl Fn(&Service) -> Option<Vec<Change>>,
) -> Result<(Transaction, Vec<String>), ControlError> {
    let (what, services): (_, Vec<&Arc<Service>>) = match updates {
        Updates::OfService(name) => (format!("service {name}"), vec![view.find_service(name)?]),
        Updates::OfStack(name) if view.has_stack(name) => {
            (format!("stack {name}"), view.stack_services(name))
        }
        Updates::OfStack(name) => {
            return Err(ControlError::NotFound(format!("nothing found in stack: {name}")));
        }
    };
    let mut names = Vec::new();
    let mut changes = Vec::new();
    for service in services {
        if let Some(service_changes) = change(service) {
            names.push(service.spec.name.clone());
            changes.extend(service_changes);
        }
    }
    if names.is_empty() {
        return Err(ControlError::Precondition(format!("{what} has no update {wanted_state}")));
    }
    names.sort();
    Ok((Transaction { changes }, names))
}
