//! Pauses and resumes updates.

use std::sync::Arc;

use skep_model::{
    Change, RevisionOutcome, Service, ServiceSpec, StackRevision, Timestamp, Transaction, UpdateStatus,
};
use skep_store::View;

use super::service::updated;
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
            service
                .update
                .as_ref()
                .is_some_and(|update| update.state.is_running())
                .then(|| held(service, true).into_iter().collect())
        };
        self.writer
            .change(|view| {
                let (mut transaction, names) = each(view, updates, "in progress", pause)?;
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
            .change(|view| each(view, updates, "that is paused", |service| resumed(view, service, now)))
            .await
    }
}

/// The change that pauses or resumes an update in progress; none if it is so already.
pub(super) fn held(service: &Service, held: bool) -> Option<Change> {
    let update =
        service.update.as_deref().filter(|update| update.state.is_running() && update.held != held)?;
    let update = Some(Box::new(UpdateStatus { held, ..update.clone() }));
    Some(Change::Update(Service { update, ..service.clone() }.into()))
}

/// Whoever pauses a deployment decides how long it takes.
fn without_time_limit(view: &View, stack: &str) -> Option<Change> {
    let open =
        view.stack_revisions(stack).next_back().filter(|it| it.outcome == RevisionOutcome::InProgress)?;
    let mut record = StackRevision::clone(open);
    record.policy.timeout.take().map(|_| Change::Update(record.into()))
}

fn resumed(view: &View, service: &Service, now: Timestamp) -> Option<Vec<Change>> {
    Some(updated(view, service, ServiceSpec::clone(&service.spec), now)).filter(|changes| !changes.is_empty())
}

fn each(
    view: &View,
    updates: Updates<'_>,
    wanted: &str,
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
    let (mut names, changes): (Vec<String>, Vec<Vec<Change>>) = services
        .into_iter()
        .filter_map(|service| Some((service.spec.name.clone(), change(service)?)))
        .unzip();
    if names.is_empty() {
        return Err(ControlError::Precondition(format!("{what} has no update {wanted}")));
    }
    names.sort();
    Ok((Transaction { changes: changes.concat() }, names))
}
