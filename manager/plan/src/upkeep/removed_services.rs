//! Removes the tasks of services that were removed.

use std::collections::BTreeSet;

use skep_model::{Kind, ServiceId, StopReason, TaskState, Timestamp};
use skep_store::View;

use crate::rounds::reconciler::{Plan, Reconciler};
use crate::tasks::new_task::dismiss;
use crate::tasks::stop_order::{last_spec, still_needed};

/// Dismisses all tasks of removed services, dependants first, so that the reaper can delete them.
#[derive(Clone, Copy, Debug, Default)]
pub struct RemovedServices;

impl Reconciler for RemovedServices {
    fn name(&self) -> &'static str {
        "remover of departed services"
    }

    fn watches(&self) -> &'static [Kind] {
        &[Kind::Service, Kind::Task, Kind::Node]
    }

    fn plan(&self, view: &View, now: Timestamp) -> Plan {
        self.plan_since(view, now, 0)
    }

    fn plan_since(&self, view: &View, now: Timestamp, settled: u64) -> Plan {
        let mut plan = Plan::default();
        let changed =
            view.services_changed_since(settled).unwrap_or_else(|| view.services_with_tasks().collect());
        // Ordered by their numbers of tasks, so that small services do not wait for large ones.
        let mut removed = BTreeSet::<(u32, ServiceId)>::new();
        for service in changed.into_iter().filter(|&id| view.owner(id).is_none()) {
            for id in [service, service.steps(), service.one_offs()] {
                removed.insert((view.task_counts(id).all, id));
            }
        }
        let has_wanted = removed.iter().any(|(_, id)| view.wanted_tasks(*id).next().is_some());
        let needed = if has_wanted { needed(view, now, &mut plan) } else { BTreeSet::new() };
        for (_, id) in removed.into_iter().filter(|(_, id)| !needed.contains(id)) {
            let tasks = view.wanted_tasks(id).chain(view.retired_tasks(id)).take(plan.room());
            for task in tasks {
                plan.group(dismiss(task, TaskState::Remove, now, &StopReason::ServiceRemoved));
            }
        }
        plan
    }
}

/// The removed services that keep their tasks for now. One whose name is in use again has to make way.
fn needed(view: &View, now: Timestamp, plan: &mut Plan) -> BTreeSet<ServiceId> {
    let named = |id| {
        let spec = last_spec(view, id)?;
        (spec.stack().is_some() && view.service_named(&spec.name).is_none()).then_some((id, &**spec))
    };
    let removed = view.services_with_tasks().filter(|id| view.owner(*id).is_none());
    still_needed(view, now, removed.filter_map(named), plan)
}
