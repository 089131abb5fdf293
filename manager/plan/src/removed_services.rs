//! Removes the tasks of services that were removed.

use std::collections::BTreeSet;

use skep_model::{Kind, ServiceId, StopReason, TaskState, Timestamp};
use skep_store::View;

use crate::new_task::dismiss;
use crate::reconciler::{Plan, Reconciler};

/// Dismisses all tasks of removed services, so that the reaper can delete them.
#[derive(Clone, Copy, Debug, Default)]
pub struct RemovedServices;

impl Reconciler for RemovedServices {
    fn name(&self) -> &'static str {
        "remover of departed services"
    }

    fn watches(&self) -> &'static [Kind] {
        &[Kind::Service, Kind::Task]
    }

    fn plan(&self, view: &View, now: Timestamp) -> Plan {
        self.plan_since(view, now, 0)
    }

    fn plan_since(&self, view: &View, now: Timestamp, settled: u64) -> Plan {
        let mut plan = Plan::default();
        let changed = view.services_changed_since(settled);
        let gone = changed
            .unwrap_or_else(|| view.services_with_tasks().collect())
            .into_iter()
            .filter(|&id| view.owner(id).is_none())
            .flat_map(|id| [id, id.steps(), id.one_offs()])
            .collect::<BTreeSet<_>>()
            .into_iter();
        let mut gone: Vec<(u32, ServiceId)> = gone.map(|id| (view.task_counts(id).all, id)).collect();
        gone.sort_unstable();
        for (_, id) in gone {
            let tasks = view.wanted_tasks(id).chain(view.retired_tasks(id)).take(plan.room());
            tasks.for_each(|task| {
                plan.group(dismiss(task, TaskState::Remove, now, &StopReason::ServiceRemoved))
            });
        }
        plan
    }
}
