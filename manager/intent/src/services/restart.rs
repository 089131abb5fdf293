//! Replaces the tasks of a service, and leaves its spec alone.

use skep_model::Change;
use skep_plan::{Transition, dismiss_dead_replicas};
use skep_store::View;

use crate::{Context, ControlError, Intent};

/// Replaces the tasks of the release that runs. Unlike a forced update, it does not retry one that has failed.
#[derive(Clone, Debug)]
pub struct RestartService {
    pub reference: String,
    /// Whether it means only the tasks that have ended and that the restart policy leaves down.
    pub only_dead: bool,
}

impl Intent for RestartService {
    type Outcome = ();

    fn changes(&self, view: &View, context: Context<'_>) -> Result<(Vec<Change>, ()), ControlError> {
        let service = view.find_service(&self.reference)?;
        if self.only_dead {
            return Ok((dismiss_dead_replicas(view, service, context.now), ()));
        }
        let next = Transition::restart(view, service, context.now);
        if let Some(steps) = service.failed_steps()
            && steps.holds_tasks
            && next.service().proven == 0
        {
            return Err(ControlError::Precondition(format!(
                "service {} cannot be restarted, because its {}. Deploy it again to retry that",
                service.spec.name,
                steps.summary()
            )));
        }
        Ok((next.changes(), ()))
    }
}
