//! The planner that starts, continues and ends updates.

use skep_model::{Kind, Timestamp, UpdateState};
use skep_store::View;

use super::step::{catch_up, plan_service};
use crate::rounds::reconciler::{Plan, Reconciler, services_to_check};

/// Replaces tasks that differ from their service's spec. The progress is stored in the service and its tasks,
/// so a new leader can continue. A slot is done when its new task runs. If too many tasks fail, the update
/// pauses or is rolled back.
#[derive(Clone, Copy, Debug, Default)]
pub struct Updater {
    /// When this leader took over. A new task proves itself only in the time during which its crash would be heard of.
    pub leading_since: Timestamp,
}

impl Reconciler for Updater {
    fn name(&self) -> &'static str {
        "updater"
    }

    fn watches(&self) -> &'static [Kind] {
        &[Kind::Service, Kind::Task, Kind::Node]
    }

    fn plan(&self, view: &View, now: Timestamp) -> Plan {
        self.plan_since(view, now, 0)
    }

    fn plan_since(&self, view: &View, now: Timestamp, settled: u64) -> Plan {
        let mut plan = Plan::default();
        let changed = services_to_check(view, settled);
        for service in view.services() {
            let state = service.update.as_ref().map(|update| update.state);
            // An update that has begun may also wait for other services.
            let is_settled = state.is_none_or(UpdateState::is_paused)
                && changed.as_ref().is_some_and(|ids| !ids.contains(&service.id));
            match state {
                _ if is_settled || service.spec.mode.is_job() => {}
                Some(UpdateState::Paused | UpdateState::RollbackPaused) => {}
                Some(state) if !state.is_running() => {
                    catch_up(view, now, self.leading_since, service, &mut plan)
                }
                _ => plan_service(view, now, self.leading_since, service, &mut plan),
            }
        }
        plan
    }
}
