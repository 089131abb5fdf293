//! Keeps a slow pipeline from undoing the work of one that began after it.
//!
//! A command takes a ticket before it builds. Its time is later than that of the last deployment, so the managers' clocks
//! cannot refuse a deployment that runs alone.

use std::time::Duration;

use skep_model::{RevisionCause, Stack, StackSpec, Timestamp};
use skep_plan::current_revision;
use skep_store::View;

use super::ControlError;

/// The point in a stack's history at which a command began.
#[derive(Clone, Copy, Debug)]
pub struct Ticket {
    pub revision: u64,
    pub at: Timestamp,
}

impl Ticket {
    pub fn new(view: &View, stack: &str, at: Timestamp) -> Self {
        let last = view.stack_named(stack).and_then(|it| it.began_at);
        let at = last.map_or(at, |last| at.max(last.plus(Duration::from_nanos(1))));
        Self { revision: current_revision(view, stack), at }
    }

    /// Whether a user has done that since.
    fn was_rolled_back(self, view: &View, stack: &str, service: &str) -> bool {
        let update = view.service_named(service).and_then(|it| it.update.as_ref());
        update
            .is_some_and(|it| it.state.is_rollback() && it.first_failure.is_none() && it.started_at > self.at)
            && view
                .stack_revision(stack, current_revision(view, stack))
                .is_none_or(|last| last.revision > self.revision && !last.cause.is_whole())
    }

    /// Refuses a deployment that was overtaken. Files with different services of one stack do not compete.
    pub(super) fn check(self, view: &View, file: &StackSpec, prune: bool) -> Result<(), ControlError> {
        let name = &file.name;
        let is_later = |last: &Stack| last.began_at.map_or(last.revision > self.revision, |at| at > self.at);
        let competes = |last: &Stack| {
            prune || last.spec.services.iter().any(|it| file.services.iter().any(|own| own.name == it.name))
        };
        let mut since = view.stack_revisions(name).filter(|record| record.revision > self.revision);
        let reason = if let Some(last) = view.stack_named(name).filter(|it| is_later(it) && competes(it)) {
            format!("a command that began later has deployed revision {}", last.revision)
        } else if since.any(|record| record.cause == RevisionCause::Rollback) {
            "the stack was rolled back meanwhile".to_owned()
        } else if let Some(service) =
            file.services.iter().find(|it| self.was_rolled_back(view, name, &it.name))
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
