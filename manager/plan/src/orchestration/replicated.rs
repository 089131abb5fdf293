//! The orchestrator of replicated services: keeps as many slots as there should be replicas.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use skep_model::{
    Change, Kind, NodeId, Service, ServiceId, ServiceMode, StopReason, Task, TaskState, Timestamp,
};
use skep_store::View;

use crate::rollout::release::{version_for_new_slot, version_in_slot};
use crate::rounds::reconciler::{Plan, Reconciler};
use crate::tasks::new_task::{dismiss, new_task};
use crate::tasks::slots::{SlotKey, free_slots};
use crate::tasks::stop_order::{is_at_work, still_needed};
use crate::volumes::Slot;

/// Creates tasks for missing slots and removes those of surplus slots.
#[derive(Clone, Copy, Debug, Default)]
pub struct Replicated;

impl Reconciler for Replicated {
    fn name(&self) -> &'static str {
        "replicated orchestrator"
    }

    fn watches(&self) -> &'static [Kind] {
        &[Kind::Service, Kind::Task, Kind::Node]
    }

    fn plan(&self, view: &View, now: Timestamp) -> Plan {
        self.plan_since(view, now, 0)
    }

    fn plan_since(&self, view: &View, now: Timestamp, settled: u64) -> Plan {
        let mut plan = Plan::default();
        let uneven = view.services_since(settled).into_iter().filter_map(|service| {
            let ServiceMode::Replicated { replicas } = service.spec.mode else { return None };
            let wanted = usize::try_from(replicas).unwrap_or(usize::MAX);
            let difference = wanted.abs_diff(view.task_counts(service.id).slots as usize);
            (difference > 0 && !service.is_finished()).then_some((difference, service, wanted))
        });
        let mut uneven: Vec<(usize, &Arc<Service>, usize)> = uneven.collect();
        uneven.sort_by_key(|(difference, ..)| *difference);
        let mut needed = BTreeMap::new();
        for (_, service, replicas) in uneven {
            if plan.is_full() {
                break;
            }
            if replicas == 0 {
                let stack = service.spec.stack();
                let needed = needed.entry(stack).or_insert_with(|| needed_in(view, now, stack, &mut plan));
                if needed.contains(&service.id) {
                    continue;
                }
            }
            plan_service(view, now, service, replicas, &mut plan);
        }
        plan
    }
}

/// The stopped services of a stack that keep their tasks for now.
fn needed_in(view: &View, now: Timestamp, stack: Option<&str>, plan: &mut Plan) -> BTreeSet<ServiceId> {
    let is_stopping = |service: &&Arc<Service>| {
        service.spec.mode == ServiceMode::Replicated { replicas: 0 }
            || !view.service_tasks(service.id).any(|task| is_at_work(view, task))
    };
    let stopping = stack.into_iter().flat_map(|stack| view.stack_services(stack)).filter(is_stopping);
    still_needed(view, now, stopping.map(|service| (service.id, &*service.spec)), plan)
}

fn plan_service(view: &View, now: Timestamp, service: &Service, replicas: usize, plan: &mut Plan) {
    let slots = view.task_counts(service.id).slots as usize;
    let count = slots.abs_diff(replicas).min(plan.room());
    if slots < replicas {
        let version = version_for_new_slot(view, service);
        for slot in free_slots(view, service.id).take(count) {
            let spec_version = version_in_slot(view, service, slot, version);
            let task = Task { spec_version, ..new_task(view, now, service, SlotKey::slot(slot)) };
            plan.group([Change::Create(task.into())]);
        }
    } else {
        let why = StopReason::Scaled { replicas: replicas as u64 };
        let spec = &service.spec;
        let is_bound = |number| Slot::of_service(view, service, number).records().next().is_some();
        let has_data = !spec.binding_volumes(service.id, 1).is_empty()
            || (crate::volumes::may_have_data(view, spec) && view.wanted_slots(service.id, 1).any(is_bound));
        let surplus = if has_data {
            // The highest slots go. Slots are filled from 1, so with a gap, replicas would come back from a stop with other data.
            view.wanted_slots(service.id, 1).skip(slots - count).collect()
        } else {
            surplus_slots(view, service.id, count)
        };
        for slot in surplus {
            let tasks = view.wanted_in_slot(service.id, slot);
            plan.group(tasks.filter_map(|task| dismiss(task, TaskState::Remove, now, &why)));
        }
    }
}

/// Chooses the slots to remove so that the remaining tasks are running and well spread. Each slot is ranked
/// by its position among the service's tasks on the same node, with running tasks and low slot numbers first.
/// The slots with the highest ranks are removed.
fn surplus_slots(view: &View, service: ServiceId, count: usize) -> Vec<u32> {
    let mut slots: Vec<(u32, bool, Option<NodeId>)> = Vec::new();
    for (slot, node, task) in view.wanted_entries(service) {
        let runs =
            node.is_some() && view.task(task).is_some_and(|task| task.status.state == TaskState::Running);
        match slots.last_mut() {
            Some((last_slot, last_runs, _)) if *last_slot == slot => *last_runs |= runs,
            _ => slots.push((slot, runs, node)),
        }
    }
    let (running, other): (Vec<_>, Vec<_>) = slots.into_iter().partition(|(_, runs, _)| *runs);
    let mut on_node: BTreeMap<NodeId, u32> = BTreeMap::new();
    let ranked = running.into_iter().chain(other).enumerate().map(|(position, (slot, _, node))| {
        let rank = node.map_or(u32::MAX, |node| {
            let nth = on_node.entry(node).or_insert(0);
            *nth += 1;
            *nth
        });
        (Reverse((rank, position)), slot)
    });
    let mut ranked: Vec<(Reverse<(u32, usize)>, u32)> = ranked.collect();
    if count < ranked.len() {
        ranked.select_nth_unstable(count);
        ranked.truncate(count);
    }
    ranked.into_iter().map(|(_, slot)| slot).collect()
}
