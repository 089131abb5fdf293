//! Judges a service by its symptom: it has fewer ready tasks than wanted, whatever the cause.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use skep_model::{NodeId, Service, Task, TaskMessageKind, TaskState, Timestamp};
use skep_store::View;

use super::Problem;
use crate::placement::scheduler::has_run;
use crate::restarts::supervisor::gave_up;
use crate::tasks::slots::{in_same_slot, is_ready, wanted_tasks_by_slot};

/// How long a slot that has served may be without a ready task.
const RESTART_ALLOWED: Duration = Duration::from_secs(30);
/// The same for a new slot, and for one that is updated while others serve. A deployment waits as long.
const START_ALLOWED: Duration = Duration::from_secs(300);

/// The tasks that a service lacks, beyond what a start or an update allows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shortfall {
    pub ready: u64,
    pub wanted: u64,
    /// The nodes of missing tasks that are down.
    pub lost_nodes: BTreeSet<NodeId>,
}

impl Shortfall {
    /// `problems` are those of the service. If one of them keeps tasks from running, there is nothing to wait for.
    pub fn of(view: &View, service: &Service, problems: &[Problem], now: Timestamp) -> Option<Self> {
        if service.spec.mode.is_job() || service.is_finished() {
            return None;
        }
        let serves = |task: &Arc<Task>| {
            let is_unavailable =
                matches!(task.status.message.kind(), TaskMessageKind::Paused | TaskMessageKind::Unhealthy);
            (is_ready(view, task) && !is_unavailable) || was_meant_to_end(view, service, task)
        };
        if view.wanted_tasks(service.id).all(serves) {
            return None;
        }
        let slots = wanted_tasks_by_slot(view, service.id);
        let empty = slots.values().filter(|tasks| !tasks.iter().copied().any(serves));
        let missing: Vec<&Task> = empty.filter_map(|tasks| Some(&***tasks.first()?)).collect();
        let ready = (slots.len() - missing.len()) as u64;
        let wanted = service.spec.mode.replicas().unwrap_or(slots.len() as u64);
        if missing.is_empty() || ready >= wanted {
            return None;
        }
        let last_nodes =
            missing.iter().filter_map(|task| task.node.or_else(|| last_served(view, task)?.node));
        let lost_nodes: BTreeSet<NodeId> =
            last_nodes.filter(|id| view.node(*id).is_some_and(|node| !node.may_be_up())).collect();
        // A host may only be rebooting.
        let has_cause = lost_nodes.is_empty() && problems.iter().any(Problem::keeps_tasks_down);
        let is_overdue = |task: &&Task| {
            gave_up(view, task)
                || now.since(missing_since(view, task)) >= time_allowed(view, service, task, ready)
        };
        (has_cause || missing.iter().any(is_overdue)).then_some(Self { ready, wanted, lost_nodes })
    }

    pub fn is_outage(&self) -> bool {
        self.ready == 0
    }

    /// Its name in metrics and in `skep stack ls`. It never changes.
    pub fn code(&self) -> &'static str {
        if self.is_outage() { "down" } else { "degraded" }
    }

    pub fn headline(&self, service: &str) -> String {
        if self.is_outage() {
            format!("service {service} is down")
        } else {
            format!("service {service} has {} of {} tasks ready", self.ready, self.wanted)
        }
    }
}

/// A server that has ended is down, whatever its exit code.
fn was_meant_to_end(view: &View, service: &Service, task: &Task) -> bool {
    task.status.state == TaskState::Complete
        && gave_up(view, task)
        && !crate::restarts::supervisor::is_server(view, service)
}

/// The last task of this one's slot that has been ready.
fn last_served<'v>(view: &'v View, task: &'v Task) -> Option<&'v Task> {
    let all = in_same_slot(view, task).map(|other| &**other).chain([task]);
    all.filter(|other| has_run(other)).max_by_key(|other| (other.meta.created_at, other.id))
}

fn missing_since(view: &View, task: &Task) -> Timestamp {
    let Some(last) = last_served(view, task) else {
        return in_same_slot(view, task)
            .map(|other| other.meta.created_at)
            .fold(task.meta.created_at, Ord::min);
    };
    last.dismissed.as_ref().map_or(last.status.at, |dismissal| dismissal.at)
}

/// How long the task's slot may be without a ready task. `ready` is the number of slots that have one.
fn time_allowed(view: &View, service: &Service, task: &Task, ready: u64) -> Duration {
    let container = &service.spec.task.container;
    let start_period = container.health.as_ref().map(|health| health.start_period).unwrap_or_default();
    let is_new = task.restarts.is_none() && last_served(view, task).is_none();
    let is_updating = service.update.as_ref().is_some_and(|update| update.state.is_running());
    if is_new || (is_updating && ready > 0) {
        START_ALLOWED.max(start_period)
    } else if is_updating {
        RESTART_ALLOWED.saturating_add(start_period).saturating_add(container.stop_grace.unwrap_or_default())
    } else {
        RESTART_ALLOWED
    }
}
