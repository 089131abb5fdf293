//! The one place that creates a task in place of another. A planner decides that a task has to go, and why, and asks here.

use std::sync::Arc;

use skep_model::{
    Change, NodeId, RestartHistory, RestartPolicy, Service, ServiceMode, StopReason, Task, TaskState,
    Timestamp, UpdateOrder,
};
use skep_store::View;

use crate::restarts::comeback::was_dependency_down;
use crate::rollout::release::version_for_replacement;
use crate::tasks::new_task::{derive_id, dismiss, new_task, running_state};
use crate::tasks::slots::SlotKey;

/// The next task of a slot. By default it is only prepared, and the restart supervisor starts it when the old task has ended.
pub(crate) struct Replacement<'a> {
    view: &'a View,
    now: Timestamp,
    service: &'a Service,
    old: &'a Arc<Task>,
    next: Task,
}

impl<'a> Replacement<'a> {
    /// A replacement from the release that the slot is to run now.
    pub(crate) fn of(view: &'a View, now: Timestamp, service: &'a Service, old: &'a Arc<Task>) -> Self {
        Self::of_version(view, now, service, old, version_for_replacement(view, service, old))
    }

    /// A replacement with this version of the spec. Another version than the old task's begins with no restarts counted.
    pub(crate) fn of_version(
        view: &'a View,
        now: Timestamp,
        service: &'a Service,
        old: &'a Arc<Task>,
        spec_version: u64,
    ) -> Self {
        let mut history =
            RestartHistory { attempts: 0, recent: Vec::new(), replaces: Some(old.id), not_before: now };
        if let Some(earlier) = &old.restarts
            && old.spec_version == spec_version
        {
            history.attempts = earlier.attempts;
            history.recent.clone_from(&earlier.recent);
        }
        let slot_key = SlotKey::of(old);
        let next = Task {
            id: derive_id(view, now, service, slot_key, Some((old.id, spec_version))),
            spec_version,
            desired: TaskState::Ready,
            restarts: Some(Box::new(history)),
            ..new_task(view, now, service, slot_key)
        };
        Self { view, now, service, old, next }
    }

    /// Delays its start until this time.
    pub(crate) fn not_before(mut self, time: Timestamp) -> Self {
        if let Some(history) = &mut self.next.restarts {
            history.not_before = time;
        }
        self
    }

    /// Uses one of the restart policy's attempts. If those are limited, a failure during the outage of a dependency costs none.
    pub(crate) fn using_attempt(mut self, policy: &RestartPolicy) -> Self {
        if policy.attempts_max != 0 && was_dependency_down(self.view, self.old, self.old.status.at) {
            return self;
        }
        if let Some(history) = &mut self.next.restarts {
            history.attempts = history.attempts.saturating_add(1);
            history.recent.push(self.now);
            let kept = usize::try_from(policy.attempts_max).unwrap_or(usize::MAX);
            history.recent.drain(..history.recent.len().saturating_sub(kept));
        }
        self
    }

    /// With `start-first`, it starts at once, beside the old task.
    pub(crate) fn in_order(mut self, order: UpdateOrder) -> Self {
        if order == UpdateOrder::StartFirst {
            self.next.desired = running_state(self.service);
        }
        self
    }

    /// Leaves the scheduler no other choice than this node.
    pub(crate) fn on_node(mut self, node: NodeId) -> Self {
        self.next.node = Some(node);
        self
    }

    /// Creates the new task, and leaves the old one as it is. A handover stops that when the new one can take over.
    pub(crate) fn create(self) -> Change {
        Change::Create(self.next.into())
    }

    /// Stops the old task for this reason, and creates the new one.
    pub(crate) fn replace_now(self, why: &StopReason) -> Vec<Change> {
        let mut changes = Vec::from_iter(dismiss(self.old, TaskState::Shutdown, self.now, why));
        changes.push(self.create());
        changes
    }
}

/// Stops a task that cannot stay where it is. That of a replicated service is replaced at once. For global services and jobs,
/// their own orchestrators decide whether another task follows.
pub(crate) fn evict(
    view: &View,
    now: Timestamp,
    service: &Service,
    task: &Arc<Task>,
    why: &StopReason,
) -> Vec<Change> {
    if matches!(service.spec.mode, ServiceMode::Replicated { .. }) {
        Replacement::of(view, now, service, task).replace_now(why)
    } else {
        Vec::from_iter(dismiss(task, TaskState::Shutdown, now, why))
    }
}

/// Removes a task that was only prepared, and starts a copy with the same history. The copy is scheduled and gets its addresses anew.
pub(crate) fn start_afresh(
    view: &View,
    now: Timestamp,
    service: &Service,
    prepared: &Arc<Task>,
) -> Vec<Change> {
    let mut copy = Replacement::of_version(view, now, service, prepared, prepared.spec_version);
    copy.next.desired = running_state(service);
    copy.next.restarts.clone_from(&prepared.restarts);
    let mut changes = Vec::from_iter(dismiss(prepared, TaskState::Remove, now, &StopReason::Surplus));
    changes.push(copy.create());
    changes
}
