//! One slot of a service during an update.

use std::sync::Arc;

use skep_model::{
    Availability, Change, NodeState, Service, StopReason, Task, TaskState, Timestamp, UpdateOrder,
};
use skep_store::View;

use super::overlap::{Overlap, is_left_unhealthy};
use super::staleness::Staleness;
use crate::rollout::release::has_taken_over;
use crate::rounds::reconciler::Plan;
use crate::tasks::new_task::{dismiss, running_state};
use crate::tasks::replacement::Replacement;
use crate::tasks::slots::{SlotKey, accepts_connections, takes_tasks, wanted_tasks_by_slot};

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
    /// The node of a global service's slot is paused, or cannot write. It keeps its old task and is updated when it
    /// accepts tasks again.
    Paused,
    /// The node's daemon restarts, or has not connected to the new leader yet. It could not stop the old task, so that
    /// serves until the node is back or down.
    Away,
    /// The slot was added during the update, and its first task, of the proven release, is about to run.
    Starting,
}

/// Everything needed to replace a task.
#[derive(Debug)]
pub(super) struct Replacer<'a> {
    pub(super) view: &'a View,
    pub(super) now: Timestamp,
    pub(super) service: &'a Service,
    pub(super) order: UpdateOrder,
    pub(super) overlap: Overlap,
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
        let mut hosts = stale.iter().filter(|task| is_running(task)).filter_map(|task| view.node(task.node?));
        let was_added = |task: &&Arc<Task>| {
            let is_coming = task.status.state < TaskState::Running && task.status.state != TaskState::Pending;
            is_coming
                && task.restarts.is_none()
                && service.update.as_ref().is_some_and(|update| task.meta.created_at > update.started_at)
        };
        match slot_key.node.and_then(|id| view.node(id)) {
            _ if stale.iter().any(was_added) => Self::Starting,
            Some(node)
                if takes_tasks(node) && node.status.unreachable && accepts_connections(&service.spec) =>
            {
                Self::Paused
            }
            Some(node) if takes_tasks(node) => Self::Open,
            Some(node) if node.spec.availability == Availability::Pause || !node.description.can_write() => {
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

    /// Whether a task of the new spec runs, and has no old one beside it.
    pub(super) fn is_updated(&self) -> bool {
        self.stale.is_empty() && self.fresh.iter().any(|task| is_running(task))
    }

    /// Whether the update must still replace its old tasks before it is complete.
    pub(super) fn is_to_change(&self) -> bool {
        !self.stale.is_empty() && self.readiness != Readiness::Paused
    }

    /// Whether its new task waits for a node while the old one runs.
    pub(super) fn waits_for_node(&self) -> bool {
        let waiting = !self.fresh.is_empty() && !self.fresh.iter().any(|task| task.is_assigned());
        waiting && self.stale.iter().any(|task| is_running(task))
    }

    /// The newest task with the new spec.
    pub(super) fn newest(&self) -> Option<&'a Arc<Task>> {
        self.fresh.iter().copied().max_by_key(|task| (task.meta.created_at, task.id))
    }

    /// How urgent its update is.
    pub(super) fn urgency(&self, overlap: Overlap) -> Urgency {
        if self.stale.iter().any(|task| overlap.has_clients(task)) {
            return Urgency::Last;
        }
        let stands_in = |task: &&Arc<Task>| {
            let history = task.restarts.as_deref();
            let unfailed = history.is_some_and(|history| history.attempts == 0 && history.replaces.is_some());
            unfailed && !task.status.state.is_ended()
        };
        if self.stale.iter().any(stands_in) { Urgency::First } else { Urgency::Now }
    }

    /// Whether a new task has shown that it serves, or is all that the slot has.
    fn is_served(&self, now: Timestamp, overlap: Overlap, plan: &mut Plan) -> bool {
        if overlap.is_trial && !self.stale.is_empty() {
            return false;
        }
        if overlap.serves_unhealthy {
            // It is no worse than the old one.
            return self.fresh.iter().any(|task| is_left_unhealthy(task));
        }
        let is_needed = !self.stale.iter().any(|task| is_running(task));
        let mut running = self.fresh.iter().filter(|task| is_running(task));
        running.any(|task| is_needed || has_taken_over(task, overlap.proof, overlap.leading_since, now, plan))
    }

    /// Dismisses old tasks that have ended, or that a new task has replaced.
    pub(super) fn retire(&self, now: Timestamp, overlap: Overlap, plan: &mut Plan) {
        let served = self.is_served(now, overlap, plan);
        let gone = self
            .stale
            .iter()
            .filter(|task| served || (task.status.state.is_ended() && !overlap.restarts_old_tasks));
        let why = || match self.newest() {
            Some(next) => StopReason::Replaced { version: next.spec_version },
            None => StopReason::EndedBeforeUpdate,
        };
        for task in gone {
            plan.group(dismiss(task, TaskState::Shutdown, now, &why()));
        }
    }

    /// Leaves the slot with one task when its update is called off: the new task if it serves, otherwise the
    /// old one. The old one is also kept if it is not running at the moment because its node was lost.
    pub(super) fn call_off(&self, now: Timestamp, overlap: Overlap, why: &StopReason, plan: &mut Plan) {
        self.retire(now, overlap, plan);
        let begun = !self.is_served(now, overlap, plan);
        if begun && self.stale.iter().any(|task| !task.status.state.is_ended()) {
            for task in self.fresh.iter() {
                plan.group(dismiss(task, TaskState::Shutdown, now, why));
            }
        }
    }

    /// Creates a task of the new spec. An old task that runs stays until that can take over.
    pub(super) fn replace(&self, replacer: &Replacer<'_>, plan: &mut Plan) {
        // If two run, the newer one is of an update that was interrupted before it had proven itself.
        let running = self
            .stale
            .iter()
            .filter(|task| replacer.overlap.has_clients(task))
            .min_by_key(|task| task.spec_version);
        let oldest = self
            .stale
            .iter()
            .min_by_key(|task| (task.spec_version != replacer.service.proven, task.spec_version));
        let Some(old) = running.or(oldest) else { return };
        let order = if running.is_some() { replacer.order } else { UpdateOrder::StopFirst };
        let next = Replacement::of_version(
            replacer.view,
            replacer.now,
            replacer.service,
            old,
            replacer.service.spec_version,
        )
        .in_order(order);
        let stays = (running.is_some() || replacer.overlap.restarts_old_tasks).then_some(old.id);
        let others = self.stale.iter().chain(&self.fresh).filter(|task| Some(task.id) != stays);
        let why = StopReason::Updated { version: replacer.service.spec_version };
        let retired = others.filter_map(|task| dismiss(task, TaskState::Shutdown, replacer.now, &why));
        plan.group(retired.chain([next.create()]));
    }

    /// Adapts a slot that has an old and a new task to the update order, which may have changed since the new one was created.
    pub(super) fn follow_order(&self, replacer: &Replacer<'_>, plan: &mut Plan) {
        let Some(newest) = self.newest() else { return };
        if self.fresh.iter().any(|task| is_running(task))
            || self.stale.iter().all(|task| task.status.state.is_ended())
        {
            return;
        }
        let waits_for_old = newest.desired == TaskState::Ready;
        match replacer.order {
            UpdateOrder::StartFirst if waits_for_old => {
                let started = Task { desired: running_state(replacer.service), ..Task::clone(newest) };
                plan.group([Change::Update(started.into())]);
            }
            // The new task was created to start beside the old one. Replace it with one that starts after the
            // old one has ended.
            UpdateOrder::StopFirst if !waits_for_old && !newest.is_assigned() => {
                self.replace(replacer, plan);
            }
            _ => {}
        }
    }
}

fn is_running(task: &Task) -> bool {
    task.status.state == TaskState::Running
}
