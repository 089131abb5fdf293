//! The restart supervisor: replaces ended tasks according to their restart policy.

use std::sync::Arc;
use std::time::Duration;

use skep_model::{
    Change, DependencyCondition, Kind, NodeId, RestartCondition, RestartPolicy, Service, StopReason, Task,
    TaskState, Timestamp, UpdateOrder, limits,
};
use skep_store::View;

use crate::orchestration::runs::runs_only_once;
use crate::placement::allocator::lacks_static_address;
use crate::restarts::comeback::was_dependency_down;
use crate::rollout::release::version_for_replacement;
use crate::rounds::reconciler::{Plan, Reconciler, services_to_check};
use crate::tasks::handover::{awaits_dependants, stays_for_now, update_config_of};
use crate::tasks::new_task::{dismiss, running_state};
use crate::tasks::replacement::{Replacement, start_afresh};
use crate::tasks::slots::{in_same_slot, is_stopped, may_be_running, reason_to_leave};
use crate::volumes::groups::stays_for_move;
use crate::volumes::{Slot, may_have_data, stopping_writer};

const TURNED_AWAY_PAUSE: Duration = Duration::from_secs(2);

/// Creates replacements (with desired state `Ready`) for tasks that ended or lost their node. Lets them start
/// when the restart delay is over and the old task has ended. Everything it needs to remember is stored in
/// the tasks, so a new leader can continue.
#[derive(Clone, Copy, Debug, Default)]
pub struct Restart;

impl Reconciler for Restart {
    fn name(&self) -> &'static str {
        "restart supervisor"
    }

    fn watches(&self) -> &'static [Kind] {
        &[Kind::Task, Kind::Node, Kind::Service]
    }

    fn plan(&self, view: &View, now: Timestamp) -> Plan {
        self.plan_since(view, now, 0)
    }

    fn plan_since(&self, view: &View, now: Timestamp, settled: u64) -> Plan {
        let mut plan = Plan::default();
        for node in view.emptied_nodes() {
            let left = view.node_wanted(node).filter(|task| !task.status.state.is_ended());
            let left = left.filter(|task| !stays_for_now(view, task));
            for task in left.take(plan.room()) {
                // Tasks of global services cannot move. Their orchestrator shuts them down.
                let moves = |service: &&Arc<Service>| {
                    !service.spec.mode.is_global() && !runs_only_once(service, task)
                };
                if let Some(service) = view.service(task.service).filter(moves)
                    && !awaits_dependants(view, now, task, &mut plan)
                {
                    // The task is not to blame, so there is no delay and the restart does not count.
                    plan.group(
                        Replacement::of(view, now, service, task).replace_now(&reason_to_leave(view, node)),
                    );
                }
            }
        }
        let mut services = view.unsettled_services();
        let changed = services_to_check(view, settled);
        // A task with a volume may wait for one of another service, and a dependency may turn out to have been down.
        let depends_on_others = |id| {
            view.service(id).is_some_and(|service| {
                may_have_data(view, &service.spec) || !service.spec.depends_on.is_empty()
            })
        };
        services.retain(|(id, _)| {
            changed.as_ref().is_none_or(|changed| changed.contains(id)) || depends_on_others(*id)
        });
        services.sort_by_key(|(_, task_count)| *task_count);
        for (id, _) in services {
            let Some(service) = view.service(id).filter(|service| !is_stopped(service)) else { continue };
            for task in view.service_unsettled(id) {
                if plan.is_full() {
                    return plan;
                }
                settle(view, now, service, task, &mut plan);
            }
        }
        plan
    }
}

/// Replaces a task that has ended, or starts a replacement that was waiting.
fn settle(view: &View, now: Timestamp, service: &Service, task: &Arc<Task>, plan: &mut Plan) {
    let emptied =
        |id: NodeId| !view.node(id).is_some_and(|node| node.keeps_tasks()) && !stays_for_move(view, task, id);
    if task.status.state.is_ended() {
        restart(view, now, service, task, plan);
    } else if !task.node.is_some_and(emptied) {
        start(view, now, service, task, plan);
    }
}

/// Whether an ended task should be replaced. `now` matters only for policies with a window.
pub fn should_restart(view: &View, policy: &RestartPolicy, task: &Task, now: Timestamp) -> bool {
    if task.was_turned_away() {
        return true;
    }
    let wanted = wants_restart(policy, task) && !has_failed_first_import(view, task);
    // The maximum number of restarts is meant for failing programs, not for restarted machines or the outages of other services.
    if !wanted || policy.attempts_max == 0 || task.was_killed_with_host() {
        return wanted;
    }
    let Some(history) = task.restarts.as_deref() else { return true };
    let counted = if policy.window.is_zero() {
        u64::from(history.attempts)
    } else {
        history.recent.iter().filter(|&&at| now.since(at) < window(policy)).count() as u64
    };
    counted < policy.attempts_max || was_dependency_down(view, task, task.status.at)
}

/// See [`skep_model::DEFAULT_RESTART_LABEL`].
fn has_failed_first_import(view: &View, task: &Task) -> bool {
    task.status.has_failed_first_import()
        && view.task_spec(task).is_some_and(|spec| spec.has_default_restart())
}

/// The time in which restarts are counted. The delays before them do not use it up: otherwise a window that is
/// shorter than the delay would never reach the maximum.
fn window(policy: &RestartPolicy) -> Duration {
    let delays = u32::try_from(policy.attempts_max).unwrap_or(u32::MAX);
    policy.window.saturating_add(policy.delay.saturating_mul(delays))
}

/// Whether a task has ended and will not be replaced unless something changes.
pub fn gave_up(view: &View, task: &Task) -> bool {
    let policy = view.task_spec(task).map(|spec| spec.task.restart).unwrap_or_default();
    let frees_itself = wants_restart(&policy, task) && !policy.window.is_zero();
    task.status.state.is_ended() && !frees_itself && !should_restart(view, &policy, task, Timestamp::NEVER)
}

/// A task of the service that has failed, and that its restart policy does not replace.
pub fn failed_for_good<'v>(view: &'v View, service: &Service) -> Option<&'v Arc<Task>> {
    view.service_unsettled(service.id)
        .find(|task| task.status.state != TaskState::Complete && gave_up(view, task))
}

/// The changes that free the slots of replicas which are down for good, so that the orchestrator fills them again.
pub fn dismiss_dead_replicas(view: &View, service: &Service, now: Timestamp) -> Vec<Change> {
    dead_replicas(view, service)
        .filter_map(|task| dismiss(task, TaskState::Shutdown, now, &StopReason::ServiceRestarted))
        .collect()
}

/// The replicas that are down for good. A server that has ended is down, whatever its exit code.
pub(crate) fn dead_replicas<'v>(view: &'v View, service: &'v Service) -> impl Iterator<Item = &'v Arc<Task>> {
    view.service_unsettled(service.id).filter(move |task| {
        !service.spec.mode.is_job()
            && gave_up(view, task)
            && (task.status.state != TaskState::Complete || is_server(view, service))
    })
}

/// Whether it has ports or routes, or another service of its stack needs it healthy. One whose completion is awaited is none.
pub(crate) fn is_server(view: &View, service: &Service) -> bool {
    let spec = &service.spec;
    let stack = spec.stack().map(|name| view.stack_services(name)).unwrap_or_default();
    let is_awaited = |condition| {
        let mut dependencies = stack.iter().flat_map(|other| &other.spec.depends_on);
        dependencies.any(|dependency| dependency.service == spec.name && dependency.condition == condition)
    };
    (spec.uses_ingress() || !spec.endpoint.ports.is_empty() || is_awaited(DependencyCondition::Healthy))
        && !is_awaited(DependencyCondition::CompletedSuccessfully)
}

/// Whether the policy replaces a task after this outcome, ignoring the maximum. For jobs this is not called
/// for completed tasks.
fn wants_restart(policy: &RestartPolicy, task: &Task) -> bool {
    match policy.condition {
        RestartCondition::None => false,
        RestartCondition::OnFailure => task.status.state != TaskState::Complete,
        RestartCondition::Any => true,
    }
}

/// Replaces a task that has ended, if its restart policy allows that. Only a failure of its own costs the delay and an
/// attempt.
fn restart(view: &View, now: Timestamp, service: &Service, task: &Arc<Task>, plan: &mut Plan) {
    let policy = view.task_spec(task).map_or(service.spec.task.restart, |spec| spec.task.restart);
    if !should_restart(view, &policy, task, now) {
        if let Some(moment) = next_attempt(view, task, now) {
            plan.wake(moment);
        }
        return;
    }
    if task.was_killed_with_host() {
        plan.group(Replacement::of(view, now, service, task).replace_now(&StopReason::NodeRestarted));
        return;
    }
    if task.was_turned_away() {
        // The pause lets the node report its disk, so that the next task goes elsewhere.
        if plan.has_passed(task.status.at, TURNED_AWAY_PAUSE, now) {
            let host = task.node.and_then(|id| view.node(id)).map(|node| node.description.hostname.clone());
            let why = StopReason::NodeCannotWrite { host: host.unwrap_or_default() };
            plan.group(Replacement::of(view, now, service, task).replace_now(&why));
        }
        return;
    }
    let version = version_for_replacement(view, service, task);
    let next = Replacement::of_version(view, now, service, task, version);
    if service.has_open_update()
        && let Some(old_spec) = view.task_spec(task)
        && let Some(release) = view.release(service.id, version)
        && old_spec.task.container != release.spec.task.container
    {
        // Another release is not to blame for this end.
        plan.group(next.replace_now(&StopReason::OtherRelease));
        return;
    }
    // A replacement that was rejected before its own delay was over must not make the next one start earlier.
    let delayed_until = task.restarts.as_deref().map_or(Timestamp::NEVER, |history| history.not_before);
    if waits_until(task, delayed_until, now, plan) {
        return;
    }
    let not_before = task.status.at.max(delayed_until).plus(policy.delay);
    plan.group(next.not_before(not_before).using_attempt(&policy).replace_now(&StopReason::RestartPolicy));
}

/// Whether the task still waits for this time, which was set when it was created. If so, the planners run
/// again then.
fn waits_until(task: &Task, not_before: Timestamp, now: Timestamp, plan: &mut Plan) -> bool {
    let created = task.meta.created_at;
    !plan.has_passed(created, not_before.since(created), now)
}

/// When the oldest restart leaves the policy's window, if the task waits for that: another restart is then allowed.
pub(crate) fn next_attempt(view: &View, task: &Task, now: Timestamp) -> Option<Timestamp> {
    let policy = view.task_spec(task)?.task.restart;
    if policy.window.is_zero() || !wants_restart(&policy, task) || should_restart(view, &policy, task, now) {
        return None;
    }
    let ends = task.restarts.as_ref()?.recent.iter().map(|at| at.plus(window(&policy)));
    ends.filter(|&end| end > now).min()
}

/// Lets a prepared replacement run, once its delay is over and the tasks before it in its slot have stopped. One that
/// does not stop is waited for only for a limited time, unless it writes to the same volume.
fn start(view: &View, now: Timestamp, service: &Service, task: &Arc<Task>, plan: &mut Plan) {
    let not_before = task.restarts.as_deref().map_or(Timestamp::NEVER, |history| history.not_before);
    if waits_until(task, not_before, now, plan) {
        return;
    }
    let replaces = task.restarts.as_deref().and_then(|history| history.replaces);
    let stops_first = update_config_of(view, service).order == UpdateOrder::StopFirst;
    let others: Vec<_> =
        in_same_slot(view, task).filter(|other| stops_first || Some(other.id) == replaces).collect();
    let turn =
        |task: &Task| (task.desired == TaskState::Ready, task.spec_version, task.meta.created_at, task.id);
    if others
        .iter()
        .any(|other| other.is_wanted() && !other.status.state.is_ended() && turn(other) < turn(task))
    {
        // The slot has not been handed over yet.
        return;
    }
    if task.is_assigned() && task.node.is_some_and(|node| stopping_writer(view, task, node).is_some()) {
        return;
    }
    let wait_ends_at = |old: &&Arc<Task>| {
        let grace = view.task_spec(old).and_then(|spec| spec.task.container.stop_grace).unwrap_or_default();
        let stopped_at = old.dismissed.as_ref().map_or(not_before, |dismissal| dismissal.at);
        stopped_at.plus(limits::RESTART_OLD_TASK_WAIT_MAX.max(2 * grace))
    };
    let stopping = others.iter().filter(|old| !old.is_wanted() && may_be_running(view, old));
    match stopping.map(wait_ends_at).max().filter(|end| now < *end) {
        Some(end) => plan.wake(end),
        None if lacks_static_address(view, task) || is_away_from_data(view, task) => {
            plan.group(start_afresh(view, now, service, task))
        }
        None => {
            plan.group([Change::Update(Task { desired: running_state(service), ..Task::clone(task) }.into())])
        }
    }
}

/// Whether the slot has turned out to have data on another node than the task's. A program may first write as it stops.
fn is_away_from_data(view: &View, task: &Task) -> bool {
    let bindings = || Slot::of_task(view, task).map(|slot| slot.bindings()).unwrap_or_default();
    task.is_assigned() && bindings().iter().any(|record| Some(record.node) != task.node)
}
