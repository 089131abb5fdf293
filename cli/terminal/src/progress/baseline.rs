//! The state of services before a command changed them.

use std::collections::{BTreeMap, BTreeSet};

use skep_rest::{Service, UpdateStatus};

use super::data::DataBefore;

/// Tasks and updates from before the command, which must not count as its results.
#[derive(Debug, Default)]
pub(crate) struct Baseline {
    /// Ids of existing tasks. Their failures are ignored.
    pub(crate) tasks: BTreeSet<String>,
    /// Ids of the services that had a running task.
    pub(crate) healthy: BTreeSet<String>,
    /// Ids of the services that were stopped.
    pub(crate) stopped: BTreeSet<String>,
    /// Whether other services may stay unhealthy.
    pub(crate) allows_unhealthy: bool,
    /// State of the latest update, by service id.
    pub(crate) updates: BTreeMap<String, UpdateStatus>,
    /// Whether the command itself is a rollback, so that a completed rollback is a success.
    pub(crate) is_rollback: bool,
    /// Whether the command makes no release: it scales, restarts or rotates a secret.
    pub(crate) is_operating: bool,
    /// Whether it rotates a secret.
    pub(crate) is_rotating: bool,
    /// Whether the outcome of a stack's revision decides how the command ends.
    pub(crate) follows_revision: bool,
    /// Whether the command is done only when pruned services are gone.
    pub(crate) prunes: bool,
    pub(super) data: DataBefore,
}

impl Baseline {
    /// Whether the command succeeds or fails with the service's newest release.
    pub(crate) fn awaits_release(&self, service: &Service) -> bool {
        !self.is_operating || (self.is_rotating && super::advice::is_rotation(service))
    }

    /// The state of the service's update, unless that update had already ended before the command.
    pub(crate) fn update_of<'a>(&self, service: &'a Service) -> Option<&'a UpdateStatus> {
        let update = service.update_status.as_ref()?;
        let ended_before = !update.is_under_way() && self.updates.get(&service.id) == Some(update);
        (!ended_before).then_some(update)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_update_that_ended_before_is_not_this_ones() {
        let update = |state: &str| UpdateStatus { state: state.into(), ..UpdateStatus::default() };
        let service = |state: &str| Service {
            id: "s".into(),
            update_status: Some(update(state)),
            ..Service::default()
        };
        let baseline =
            |state: &str| Baseline { updates: [("s".into(), update(state))].into(), ..Baseline::default() };
        assert_eq!(baseline("rollback_completed").update_of(&service("rollback_completed")), None);
        assert!(baseline("rollback_completed").update_of(&service("updating")).is_some());
        assert!(baseline("updating").update_of(&service("updating")).is_some(), "it is waited for");
        assert!(Baseline::default().update_of(&service("completed")).is_some());
    }
}
