//! Begins and completes the handovers of one service.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use skep_model::{
    Change, NodeState, Service, ServiceRelease, StopReason, Task, TaskState, Timestamp, UpdateOrder,
};
use skep_store::View;

use super::node::{awaits_dependants, reason_to_move, reason_to_relieve};
use super::rules::{blocks_successor, is_node_connecting, order_of_moves, proof_time, update_config_of};
use crate::orchestration::runs::is_job_under_way;
use crate::placement::scheduler::{SuitableNodes, has_run};
use crate::restarts::supervisor::gave_up;
use crate::rollout::release::{has_taken_over, is_halted, only_serving_release, version_for_replacement};
use crate::rollout::update::{Staleness, is_interchangeable, most_at_once};
use crate::rounds::reconciler::Plan;
use crate::tasks::new_task::{dismiss, running_state};
use crate::tasks::replacement::Replacement;
use crate::tasks::slots::{in_same_slot, may_be_running, takes_tasks, wanted_tasks_by_slot};
use crate::volumes::{stopping_writer, write_together};

/// The pause before another successor is tried, if the restart policy tries none.
const RETRY: Duration = Duration::from_secs(20);

/// Why a task is replaced, apart from updates.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Cause {
    /// With the reason for users.
    Drain(StopReason),
    /// It stays until a successor has a place.
    Unfit(StopReason),
    /// The proven release was restarted, or got another secret.
    Restart,
    Rebalance,
}

pub(super) struct ServiceHandover<'a, 'v> {
    view: &'v View,
    now: Timestamp,
    leading_since: Timestamp,
    service: &'v Service,
    stand_in: Option<&'v Arc<ServiceRelease>>,
    parallelism: usize,
    /// The slots that have a task on a node, but none that runs.
    down: usize,
    /// Those of them that are not in a crash loop. An update does not wait for one, because it may be the cure.
    starting: usize,
    /// The slots with a successor that is no part of an update.
    moving: usize,
    /// By spec version.
    suitable_nodes: BTreeMap<u64, SuitableNodes<'v>>,
    /// The tasks of all services that this plan stops first.
    stopped_tasks: &'a mut Vec<&'v Task>,
    plan: &'a mut Plan,
}

impl<'a, 'v> ServiceHandover<'a, 'v> {
    /// Advances the handovers that are under way in the service's slots, then begins as many new ones as its parallelism
    /// allows.
    pub(super) fn plan(
        view: &'v View,
        now: Timestamp,
        leading_since: Timestamp,
        service: &'v Service,
        stopped_tasks: &'a mut Vec<&'v Task>,
        plan: &'a mut Plan,
    ) {
        let slots = wanted_tasks_by_slot(view, service.id);
        let idle = slots.values().filter(|tasks| !tasks.iter().any(|task| is_running(task)));
        let down: Vec<_> =
            idle.filter_map(|tasks| tasks.iter().find(|task| may_be_running(view, task))).collect();
        let mut handover = Self {
            view,
            now,
            leading_since,
            service,
            stand_in: only_serving_release(view, service),
            parallelism: most_at_once(&update_config_of(view, service)),
            down: down.len(),
            starting: down.iter().filter(|task| is_next_up(view, task)).count(),
            moving: 0,
            suitable_nodes: BTreeMap::new(),
            stopped_tasks,
            plan,
        };
        let staleness = Staleness::new(view, service);
        let mut due = Vec::new();
        for tasks in slots.values() {
            // While an update is on its way, the old release and the new one each move by themselves.
            let (old, new): (Vec<_>, Vec<_>) =
                tasks.iter().copied().partition(|task| is_halted(service) || staleness.is_stale(task));
            // No drain waits for a new task that may never get ready.
            let takes_over = |task: &&Arc<Task>| {
                is_running(task) || (task.desired == TaskState::Ready && may_be_running(view, task))
            };
            let is_updated = new.iter().any(takes_over) && !service.is_on_trial();
            let has_stopped_old = handover.stop_for_update(&old, &new);
            if !has_stopped_old
                && let Some(leaving) = handover.advance(&old)
                && !is_updated
            {
                due.push(leaving);
            }
            due.extend(handover.advance(&new));
        }
        for old in due {
            handover.begin(old);
        }
    }

    /// Stops the old tasks of an update if they have to go first and the new one is prepared. Returns whether it has.
    fn stop_for_update(&mut self, old: &[&'v Arc<Task>], new: &[&'v Arc<Task>]) -> bool {
        let next = match update_config_of(self.view, self.service).order {
            _ if old.is_empty() => None,
            UpdateOrder::StopFirst => {
                new.iter().find(|task| task.desired == TaskState::Ready && !task.status.state.is_ended())
            }
            // A canary takes no task's place.
            UpdateOrder::StartFirst if self.service.is_on_trial() => None,
            UpdateOrder::StartFirst => {
                new.iter().find(|next| old.iter().any(|old| blocks_successor(self.view, self.now, old, next)))
            }
        };
        let Some(next) = next else { return false };
        let is_held = self.service.update.as_ref().is_some_and(|update| update.held);
        let may_stop = match old.iter().find(|task| is_running(task)) {
            Some(serving) => {
                (!is_held || self.cause(serving).is_some())
                    && !is_job_under_way(self.view, serving)
                    && self.starting < self.parallelism
                    && self.reserve_stop(serving, next)
            }
            None => !is_held && self.is_prepared(next),
        };
        if may_stop {
            self.dismiss(old, &StopReason::Updated { version: self.service.spec_version });
        }
        may_stop
    }

    /// Advances one slot. It keeps one running task, and one successor if that task has to go; all others are dismissed. Returns
    /// the running task if it has to go and has no successor yet.
    fn advance(&mut self, tasks: &[&'v Arc<Task>]) -> Option<&'v Arc<Task>> {
        let running = tasks.iter().copied().filter(|task| is_running(task));
        let old =
            running.min_by_key(|task| (self.cause(task).is_none(), task.spec_version, task.meta.created_at));
        let cause = old.and_then(|task| self.cause(task));
        let others = || tasks.iter().copied().filter(|task| old.is_none_or(|old| old.id != task.id));
        let has_right_version =
            |task: &Task| self.matches_version(task, version_for_replacement(self.view, self.service, task));
        let best = others().min_by_key(|task| {
            let progress = (task.desired, task.status.state);
            (task.status.state.is_ended(), !has_right_version(task), Reverse(progress), task.meta.created_at)
        });
        let next = best.filter(|task| old.is_none() || (cause.is_some() && has_right_version(task)));
        let surplus: Vec<_> = others().filter(|task| next.is_none_or(|next| next.id != task.id)).collect();
        self.dismiss(&surplus, &StopReason::Surplus);

        let (Some(old), Some(cause)) = (old, cause) else { return None };
        // The rebalancer creates its own successors, because it chooses their nodes.
        let Some(next) = next else { return (cause != Cause::Rebalance).then_some(old) };
        self.moving += 1;
        if self.may_stop(old, next, &cause) {
            let host =
                next.node.and_then(|id| self.view.node(id)).map_or("", |node| &node.description.hostname);
            let why = match cause {
                Cause::Drain(why) | Cause::Unfit(why) => why,
                Cause::Restart => StopReason::ServiceRestarted,
                Cause::Rebalance => StopReason::Rebalanced { host: host.into() },
            };
            self.dismiss(&[old], &why);
        }
        None
    }

    /// Creates the successor of a running task, unless too many slots are moving or this one has a successor already.
    fn begin(&mut self, old: &Arc<Task>) {
        let Self { view, now, service, .. } = *self;
        if self.moving >= self.parallelism || self.plan.is_full() {
            return;
        }
        let version = version_for_replacement(view, service, old);
        if !in_same_slot(view, old).any(|other| other.is_wanted() && self.matches_version(other, version)) {
            self.moving += 1;
            let next = Replacement::of_version(view, now, service, old, version);
            self.plan.group([next.in_order(order_of_moves(view, service)).create()]);
        }
    }

    /// Why the task has to be replaced; none if it may stay.
    fn cause(&self, task: &Task) -> Option<Cause> {
        let is_outdated = |proven: &Arc<ServiceRelease>| {
            task.spec_version < proven.spec_version
                && !self.matches_version(task, proven.spec_version)
                && !self.matches_version(task, self.service.spec_version)
                && task
                    .node
                    .and_then(|id| self.view.node(id))
                    .is_some_and(|node| task.slot != 0 || takes_tasks(node))
        };
        if let Some(why) = reason_to_move(self.view, task) {
            Some(Cause::Drain(why))
        } else if let Some(why) = reason_to_relieve(self.view, task) {
            Some(Cause::Unfit(why))
        } else if self.stand_in.is_some_and(is_outdated) {
            Some(Cause::Restart)
        } else if self.service.rebalance.first() == Some(&task.id) {
            Some(Cause::Rebalance)
        } else {
            None
        }
    }

    /// Whether the old task may stop now. With `start-first` its successor must have served for a while, and with `stop-
    /// first` it must be prepared. A successor that has failed for good is dismissed after a pause, so that another is tried.
    fn may_stop(&mut self, old: &'v Task, next: &'v Arc<Task>, cause: &Cause) -> bool {
        let Self { view, now, service, .. } = *self;
        if gave_up(view, next) {
            match next.status.at.wait_end(RETRY, now) {
                Some(end) => self.plan.wake(end),
                None => self.dismiss(&[next], &StopReason::EndedBeforeHandover),
            }
            return false;
        }
        match (next.status.state, cause) {
            // The node is to be empty even if no other can take the task. One that is connecting to the leader may.
            (TaskState::Pending, Cause::Drain(_)) => {
                !is_node_connecting(view) && !awaits_dependants(view, now, old, self.plan)
            }
            (TaskState::Pending, Cause::Rebalance | Cause::Unfit(_)) => false,
            (TaskState::Running, _) => {
                let proof =
                    view.task_spec(next).map(|spec| proof_time(spec, &update_config_of(view, service)));
                has_taken_over(next, proof.unwrap_or_default(), self.leading_since, now, self.plan)
            }
            _ if order_of_moves(view, service) == UpdateOrder::StopFirst
                || blocks_successor(self.view, self.now, old, next) =>
            {
                self.down < self.parallelism && self.reserve_stop(old, next)
            }
            _ => {
                // The order has changed since the successor was made.
                if next.desired == TaskState::Ready
                    && next.restarts.as_ref().is_some_and(|history| history.replaces == Some(old.id))
                {
                    self.plan.group([Change::Update(
                        Task { desired: running_state(service), ..Task::clone(next) }.into(),
                    )]);
                }
                false
            }
        }
    }

    /// Whether the successor could start as soon as the old task has ended. If so, the slot counts as down from now on.
    fn reserve_stop(&mut self, old: &'v Task, next: &Task) -> bool {
        let is_away = |task: &Task| {
            task.node
                .and_then(|id| self.view.node(id))
                .is_some_and(|node| node.status.state == NodeState::Unknown)
        };
        let delay = next.restarts.as_ref().map(|history| history.not_before.since(next.meta.created_at));
        if let Some(end) = next.meta.created_at.wait_end(delay.unwrap_or_default(), self.now) {
            self.plan.wake(end);
            return false;
        }
        if is_away(old) || is_away(next) || !self.is_prepared(next) || self.shares_busy_volume(old, next) {
            return false;
        }
        self.down += 1;
        self.starting += 1;
        self.stopped_tasks.push(old);
        true
    }

    /// Whether the successor can start without delay. One that needs the old task's resources or ports cannot be prepared
    /// beside it, so it is enough that a node will fit.
    fn is_prepared(&mut self, next: &Task) -> bool {
        let Self { view, now, .. } = *self;
        match (next.status.state, view.release(next.service, next.spec_version)) {
            (TaskState::Pending, Some(release)) => self
                .suitable_nodes
                .entry(next.spec_version)
                .or_insert_with(|| {
                    SuitableNodes::new(view, next.service, next.spec_version, &release.spec, now)
                })
                .has_one_for(next),
            (state, _) => state == TaskState::Ready,
        }
    }

    /// No task starts on a volume while another stops there, so the services that share one take turns.
    fn shares_busy_volume(&self, old: &Task, next: &Task) -> bool {
        let view = self.view;
        if !crate::volumes::may_have_data(view, &self.service.spec) {
            return false;
        }
        let Some(node) = next.node.or(old.node) else { return false };
        let starting = view
            .node_wanted(node)
            .filter(|task| task.status.state == TaskState::Ready && is_next_up(view, task));
        let stopped = self.stopped_tasks.iter().copied().filter(|task| task.node == Some(node));
        stopping_writer(view, next, node).is_some()
            || starting
                .map(|task| &**task)
                .chain(stopped)
                .any(|task| task.service != old.service && write_together(view, task, old))
    }

    /// Whether the task has this version of the spec, or one that makes no difference to a task.
    fn matches_version(&self, task: &Task, version: u64) -> bool {
        let specs = || self.view.task_spec(task).zip(self.view.release(task.service, version));
        task.spec_version == version
            || specs().is_some_and(|(spec, release)| is_interchangeable(spec, &release.spec))
    }

    fn dismiss(&mut self, tasks: &[&Arc<Task>], why: &StopReason) {
        self.plan.group(tasks.iter().filter_map(|task| dismiss(task, TaskState::Shutdown, self.now, why)));
    }
}

/// Whether its slot is down until this task runs, and not because of a crash loop.
fn is_next_up(view: &View, next: &Task) -> bool {
    let made_way = |old: &Arc<Task>| {
        has_run(old) && old.dismissed.as_ref().is_some_and(|dismissal| dismissal.at > next.meta.created_at)
    };
    (next.restarts.as_ref().is_none_or(|history| history.attempts == 0)
        || in_same_slot(view, next).any(made_way))
        && !in_same_slot(view, next).any(|other| other.is_wanted() && is_running(other))
}

fn is_running(task: &Task) -> bool {
    task.status.state == TaskState::Running
}
