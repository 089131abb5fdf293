//! One slot of a service during an update.

use std::sync::Arc;

use skep_model::{Availability, Change, NodeState, Service, Task, TaskState, Timestamp, UpdateOrder};
use skep_store::View;

use super::overlap::Overlap;
use super::staleness::Staleness;
use crate::new_task::{dismiss, goal, replacement};
use crate::reconciler::Plan;
use crate::scheduler::SuitableNodes;
use crate::slots::{SlotKey, is_reached, takes_tasks, wanted_tasks_by_slot};

/// The wanted tasks of one slot.
#[derive(Debug, Default)]
pub(super) struct Slot<'a> {
    /// Tasks that differ from the current spec.
    pub(super) stale: Vec<&'a Arc<Task>>,
    /// Tasks that match the current spec.
    pub(super) fresh: Vec<&'a Arc<Task>>,
    /// Whether the slot can get a task now.
    pub(super) readiness: Readiness,
}

/// Whether a slot's task can be replaced now.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Readiness {
    /// Nothing is known that prevents it.
    #[default]
    Open,
    /// The node of a global service's slot is paused, or its disk is full. It keeps its old task and is updated when it
    /// accepts tasks again.
    Paused,
    /// The node's daemon restarts, or has not connected to the new leader yet. It could not stop the old task, so that
    /// serves until the node is back or down.
    Away,
}

/// Everything needed to replace a task.
#[derive(Debug)]
pub(super) struct Replacer<'a> {
    pub(super) view: &'a View,
    pub(super) now: Timestamp,
    pub(super) service: &'a Service,
    pub(super) order: UpdateOrder,
    pub(super) overlap: Overlap,
    pub(super) suitable_nodes: SuitableNodes<'a>,
}

/// How urgent the update of a slot without a new task is. Slots are updated in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Urgency {
    /// Its old task does not run. It is replaced at once and does not count against the parallelism.
    Now,
    /// Its old task has just replaced a running one and is about to run. It is updated before slots with
    /// running tasks.
    First,
    /// Its old task runs.
    Last,
}

/// A service's slots, in order.
pub(super) fn slots<'a>(view: &'a View, service: &Service, staleness: &Staleness<'_>) -> Vec<Slot<'a>> {
    let slot = |(slot_key, tasks): (SlotKey, Vec<&'a Arc<Task>>)| {
        let (stale, fresh): (Vec<_>, _) = tasks.into_iter().partition(|task| staleness.is_stale(task));
        Slot { readiness: Readiness::of(view, service, slot_key, &stale), stale, fresh }
    };
    wanted_tasks_by_slot(view, service.id).into_iter().map(slot).collect()
}

impl Readiness {
    fn of(view: &View, service: &Service, slot_key: SlotKey, stale: &[&Arc<Task>]) -> Self {
        let mut hosts = stale.iter().filter(|task| runs(task)).filter_map(|task| view.node(task.node?));
        match slot_key.node.and_then(|id| view.node(id)) {
            Some(node) if takes_tasks(node) && node.status.unreachable && is_reached(&service.spec) => {
                Self::Paused
            }
            Some(node) if takes_tasks(node) => Self::Open,
            Some(node) if node.spec.availability == Availability::Pause || node.description.disk_full => {
                Self::Paused
            }
            Some(_) => Self::Away,
            None if hosts.any(|node| node.status.state == NodeState::Unknown) => Self::Away,
            None => Self::Open,
        }
    }
}

impl<'a> Slot<'a> {
    /// Whether it can get a task of the new spec and has none yet.
    pub(super) fn is_due(&self) -> bool {
        self.fresh.is_empty() && self.readiness == Readiness::Open
    }

    /// Whether the update must still replace its old tasks before it is complete.
    pub(super) fn is_to_change(&self) -> bool {
        !self.stale.is_empty() && self.readiness != Readiness::Paused
    }

    /// Whether its new task waits for a node while the old one runs.
    pub(super) fn waits(&self) -> bool {
        let waiting = !self.fresh.is_empty() && !self.fresh.iter().any(|task| task.is_given());
        waiting && self.stale.iter().any(|task| runs(task))
    }

    /// Whether its new task is starting on a node.
    pub(super) fn is_begun(&self) -> bool {
        let under_way = |task: &Arc<Task>| task.is_given() && task.status.state < TaskState::Running;
        self.newest().is_some_and(under_way)
    }

    /// The newest task with the new spec.
    pub(super) fn newest(&self) -> Option<&'a Arc<Task>> {
        self.fresh.iter().copied().max_by_key(|task| (task.meta.created_at, task.id))
    }

    /// How urgent its update is.
    pub(super) fn urgency(&self) -> Urgency {
        if self.stale.iter().any(|task| runs(task)) {
            return Urgency::Last;
        }
        let stands_in = |task: &&Arc<Task>| {
            let history = task.restarts.as_deref();
            let unfailed = history.is_some_and(|it| it.attempts == 0 && it.replaces.is_some());
            unfailed && !task.status.state.is_ended()
        };
        if self.stale.iter().any(stands_in) { Urgency::First } else { Urgency::Now }
    }

    /// Whether a new task has shown that it serves, or is all that the slot has.
    fn is_served(&self, now: Timestamp, overlap: Overlap, plan: &mut Plan) -> bool {
        if overlap.is_trial && !self.stale.is_empty() {
            return false;
        }
        let Some(since) = self.fresh.iter().filter(|task| runs(task)).map(|task| task.status.at).min() else {
            return false;
        };
        let until = since
            .max(overlap.leading_since)
            .wait_end(overlap.proof, now)
            .filter(|_| self.stale.iter().any(|task| runs(task)));
        until.inspect(|until| plan.wake(*until)).is_none()
    }

    /// Dismisses old tasks that have ended, or that a new task has replaced.
    pub(super) fn retire(&self, now: Timestamp, overlap: Overlap, plan: &mut Plan) {
        let served = self.is_served(now, overlap, plan);
        let gone =
            self.stale.iter().filter(|task| served || (task.status.state.is_ended() && !overlap.heals));
        let why = || match self.newest() {
            Some(next) => format!("a task of version {} of the service took its place", next.spec_version),
            None => "it had ended when the service was updated".to_owned(),
        };
        gone.for_each(|task| plan.group(dismiss(task, TaskState::Shutdown, now, &why())));
        let oldest = self.stale.iter().map(|task| task.spec_version).min().filter(|_| overlap.is_trial);
        for task in self.stale.iter().filter(|task| oldest.is_some_and(|oldest| task.spec_version > oldest)) {
            plan.group(dismiss(task, TaskState::Shutdown, now, "a newer canary took its place"));
        }
    }

    /// Leaves the slot with one task when its update is called off: the new task if it serves, otherwise the
    /// old one. The old one is also kept if it is not running at the moment because its node was lost.
    pub(super) fn call_off(&self, now: Timestamp, overlap: Overlap, why: &str, plan: &mut Plan) {
        self.retire(now, overlap, plan);
        let begun = !self.is_served(now, overlap, plan);
        if begun && self.stale.iter().any(|task| !task.status.state.is_ended()) {
            self.fresh.iter().for_each(|task| plan.group(dismiss(task, TaskState::Shutdown, now, why)));
        }
    }

    /// Creates a task of the new spec. The old task is stopped first, or keeps running until the new one
    /// runs, depending on the update order. It also keeps running if no node could run the new task, which
    /// then waits and says why.
    pub(super) fn replace(&self, by: &Replacer<'_>, plan: &mut Plan) {
        // If two run, the newer one is of an update that was interrupted before it had proven itself.
        let running = self.stale.iter().filter(|task| runs(task)).min_by_key(|task| task.spec_version);
        let Some(old) = running.or(self.stale.last()) else { return };
        let mut next = replacement(by.view, by.now, by.service, old, by.service.spec_version, by.now);
        let start_first = running.is_some() && by.order == UpdateOrder::StartFirst;
        if start_first {
            next.desired = goal(by.service);
        }
        let goes_on = start_first || (running.is_some() && !by.suitable_nodes.has_one_for(&next));
        let stays = (goes_on || by.overlap.heals).then_some(old.id);
        let others = self.stale.iter().chain(&self.fresh).filter(|task| Some(task.id) != stays);
        let why = updated(by.service);
        let retired = others.filter_map(|task| dismiss(task, TaskState::Shutdown, by.now, &why));
        plan.group(retired.chain([Change::Create(next.into())]));
    }

    /// Handles a slot whose old task runs beside the new one. The update order may have changed since the new
    /// task was created. If the new task was waiting for a node and there is one now, the old task is
    /// stopped.
    pub(super) fn follow(&self, by: &Replacer<'_>, plan: &mut Plan) {
        let Some(newest) = self.newest().filter(|_| !self.fresh.iter().any(|task| runs(task))) else {
            return;
        };
        if self.stale.iter().all(|task| task.status.state.is_ended()) {
            return;
        }
        let waits_for_old = newest.desired == TaskState::Ready;
        let has_place = || newest.is_given() || by.suitable_nodes.has_one_for(newest);
        match by.order {
            UpdateOrder::StartFirst if waits_for_old => {
                let started = Task { desired: goal(by.service), ..Task::clone(newest) };
                plan.group([Change::Update(started.into())]);
            }
            UpdateOrder::StopFirst if waits_for_old && has_place() => {
                let stopped = self.stale.iter();
                let stopped = stopped
                    .filter_map(|task| dismiss(task, TaskState::Shutdown, by.now, &updated(by.service)));
                plan.group(stopped);
            }
            // The new task was created to start beside the old one. Replace it with one that starts after the
            // old one has ended.
            UpdateOrder::StopFirst if !waits_for_old && !newest.is_given() && has_place() => {
                self.replace(by, plan);
            }
            _ => {}
        }
    }
}

fn updated(service: &Service) -> String {
    format!("the service is updated to version {}", service.spec_version)
}

fn runs(task: &Task) -> bool {
    task.status.state == TaskState::Running
}
