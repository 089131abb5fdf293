//! Keeps a slow pipeline from undoing the work of one that began after it.
//!
//! A command takes a ticket before it builds. Its time is later than that of the last deployment, so the managers' clocks
//! cannot refuse a deployment that runs alone.

use std::time::Duration;

use skep_model::{RevisionCause, Stack, StackSpec, Timestamp};
use skep_plan::current_revision;
use skep_store::View;

use crate::ControlError;

/// The point in a stack's history at which a command began.
#[derive(Clone, Copy, Debug)]
pub struct Ticket {
    pub revision: u64,
    pub at: Timestamp,
}

impl Ticket {
    pub fn new(view: &View, stack: &str, at: Timestamp) -> Self {
        let last = view.stack_named(stack).and_then(|stored| stored.began_at);
        let at = last.map_or(at, |last| at.max(last.plus(Duration::from_nanos(1))));
        Self { revision: current_revision(view, stack), at }
    }

    /// Whether a user has rolled back this one service since the ticket was taken.
    fn was_rolled_back(self, view: &View, stack: &str, service: &str) -> bool {
        let Some(update) = view.service_named(service).and_then(|service| service.update.as_ref()) else {
            return false;
        };
        let is_manual_rollback = update.state.is_rollback() && update.first_failure.is_none();
        if !is_manual_rollback || update.started_at <= self.at {
            return false;
        }
        let last = view.stack_revision(stack, current_revision(view, stack));
        last.is_none_or(|last| last.revision > self.revision && !last.cause.sets_whole_stack())
    }

    /// Refuses a deployment that was overtaken. Files with different services of one stack do not compete.
    pub(super) fn check(self, view: &View, file: &StackSpec, prune: bool) -> Result<(), ControlError> {
        let name = &file.name;
        let is_later = |last: &Stack| last.began_at.map_or(last.revision > self.revision, |at| at > self.at);
        let is_in_file = |name: &str| file.services.iter().any(|service| service.name == name);
        let competes =
            |last: &Stack| prune || last.spec.services.iter().any(|service| is_in_file(&service.name));
        let mut since = view.stack_revisions(name).filter(|record| record.revision > self.revision);
        let reason = if let Some(last) = view.stack_named(name)
            && is_later(last)
            && competes(last)
        {
            format!("a command that began later has deployed revision {}", last.revision)
        } else if since.any(|record| record.cause == RevisionCause::Rollback) {
            "the stack was rolled back meanwhile".to_owned()
        } else if let Some(service) =
            file.services.iter().find(|service| self.was_rolled_back(view, name, &service.name))
        {
            format!("service {} was rolled back meanwhile", service.name)
        } else if (1..=view.removed_revision(name)).contains(&self.revision) {
            "the stack was removed meanwhile".to_owned()
        } else {
            return Ok(());
        };
        Err(ControlError::Overtaken(format!(
            "the deployment of {name} was overtaken: {reason}. Nothing was changed; to deploy this version anyway, run \
             the command again"
        )))
    }
}
