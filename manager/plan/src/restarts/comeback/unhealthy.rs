//! The planner that tries a proven release again when its task does not become ready.
//!
//! Such a task is left running if nothing better is at hand: it may be importing or recovering data. But a program
//! that has missed its database at its start may never try again. So each task gets twice as long as the one before.

use std::sync::Arc;
use std::time::Duration;

use skep_model::{Kind, Service, StopReason, Task, TaskState, Timestamp};
use skep_store::View;

use super::dependencies::{dependencies_up_since, is_proven};
use crate::placement::scheduler::has_run;
use crate::restarts::supervisor::should_restart;
use crate::rounds::reconciler::{Plan, Reconciler};
use crate::tasks::handover::has_data;
use crate::tasks::replacement::Replacement;

/// The time that the first task gets, if it has no data.
const FIRST: Duration = Duration::from_secs(30);
/// The longest time for a task without data, and the first for one with data. Those get ever longer, so that any recovery ends.
const LONG: Duration = Duration::from_secs(120);
/// How long its dependencies must have been up. The program may recover in that time, or a host that is back reports their end.
const SETTLED: Duration = Duration::from_secs(10);

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct UnhealthyTasks;

impl Reconciler for UnhealthyTasks {
    fn name(&self) -> &'static str {
        "supervisor of unhealthy tasks"
    }

    fn watches(&self) -> &'static [Kind] {
        &[Kind::Task, Kind::Node, Kind::Service]
    }

    fn plan(&self, view: &View, now: Timestamp) -> Plan {
        let mut plan = Plan::default();
        for service in view.services() {
            // An update judges its tasks by itself.
            let is_updating = service.update.as_ref().is_some_and(|update| update.state.is_running());
            if view.task_counts(service.id).overdue == 0 || is_updating {
                continue;
            }
            for task in view.wanted_tasks(service.id).filter(|task| task.is_overdue()).take(plan.room()) {
                try_again(view, now, service, task, &mut plan);
            }
        }
        plan
    }
}

/// Replaces an unhealthy task of a proven release, once it has had its time and its dependencies have been up for a
/// while.
fn try_again(view: &View, now: Timestamp, service: &Service, task: &Arc<Task>, plan: &mut Plan) {
    let Some(policy) = view.task_spec(task).map(|spec| spec.task.restart) else { return };
    let is_alone = view.wanted_in_slot(service.id, task.slot).nth(1).is_none();
    if !is_alone || !is_proven(view, task) || !should_restart(view, &policy, task, now) {
        return;
    }
    let (Some(allowed), Some(up_since)) = (time_allowed(view, task), dependencies_up_since(view, task))
    else {
        return;
    };
    if plan.has_passed(task.status.at, allowed, now) && plan.has_passed(up_since, SETTLED, now) {
        let next = Replacement::of(view, now, service, task).using_attempt(&policy);
        plan.group(next.replace_now(&StopReason::StillUnhealthy));
    }
}

/// How long the task may stay unhealthy. None while it writes to its data: its successor would begin a recovery again, or take
/// half an import for a whole one.
fn time_allowed(view: &View, task: &Task) -> Option<Duration> {
    if task.status.container.as_ref().is_some_and(|container| container.fills_new_data) {
        return None;
    }
    let predecessor = task.restarts.as_ref().and_then(|history| view.task(history.replaces?));
    let twice_as_long = predecessor.and_then(|old| time_given(old)).unwrap_or_default().saturating_mul(2);
    if !has_data(view, task) {
        return Some(twice_as_long.clamp(FIRST, LONG));
    }
    // Older nodes do not say whether data is new.
    let mut on_same_node = view.slot_tasks(task.service, task.slot).filter(|other| other.node == task.node);
    let has_served_here = on_same_node.any(|other| has_run(other) || time_given(other).is_some());
    has_served_here.then_some(twice_as_long.max(LONG))
}

/// How long a task had been starting when this planner replaced it.
fn time_given(task: &Task) -> Option<Duration> {
    let dismissal =
        task.dismissed.as_ref().filter(|dismissal| dismissal.why == StopReason::StillUnhealthy)?;
    let (_, started_at) = task.timeline.iter().find(|(state, _)| *state == TaskState::Starting)?;
    Some(dismissal.at.since(*started_at))
}
