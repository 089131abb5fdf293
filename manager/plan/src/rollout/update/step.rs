//! Decides the next steps of an update.

use std::sync::Arc;
use std::time::Duration;

use skep_model::{
    CanaryState, Change, ReleaseCause, Service, ServiceMode, StopReason, Task, TaskState, Timestamp,
    UpdateConfig, UpdateState, UpdateStatus,
};
use skep_store::View;

use super::overlap::Overlap;
use super::slot::{Readiness, Replacer, Slot, Urgency, slots};
use super::staleness::{Staleness, may_have_stale_tasks};
use super::{canary, failure_action, sent_first};
use crate::eviction::shared_network::awaited_owners;
use crate::rollout::release::{SlotResult, all_slots_have_lasted, count_failures, watch_time};
use crate::rounds::reconciler::Plan;
use crate::tasks::handover::update_config_of;
use crate::tasks::slots::in_same_slot;

/// Begins, continues or completes the update of a service, depending on its tasks and nodes.
pub(super) fn plan_service(
    view: &View,
    now: Timestamp,
    leading_since: Timestamp,
    service: &Service,
    plan: &mut Plan,
) {
    if service.update.is_none() && !may_have_stale_tasks(view, service) {
        return;
    }
    let staleness = Staleness::new(view, service);
    let slots = slots(view, service, &staleness);
    let stale = slots.iter().filter(|slot| slot.is_to_change()).count();
    if service.update.is_none() && slots.iter().all(|slot| slot.stale.is_empty()) {
        return;
    }
    let mut status = service.update.as_deref().cloned().unwrap_or_else(|| UpdateStatus {
        started_at: now,
        message: "update in progress".into(),
        ..UpdateStatus::default()
    });
    if status.slots == 0 {
        status.slots = u32::try_from(stale).unwrap_or(u32::MAX);
    }
    if service.update.is_none() && canary::is_called_for(view, service, &slots) {
        // The next round sees the trial.
        let update = Some(Box::new(status.with_canary(CanaryState::Trying, "the canary is starting".into())));
        return plan.group([Change::Update(Service { update, ..service.clone() }.into())]);
    }
    let config = update_config_of(view, service);
    let results = results(view, service, (&staleness, &slots), watch_time(&config));
    let mut overlap = Overlap::of(view, service, &config, leading_since);
    // A rollback leads to what has served before, so one task that has taken over is proof enough.
    if service.releases.wanted.cause == ReleaseCause::Rollback && slots.iter().any(Slot::is_updated) {
        overlap.proof = Duration::ZERO;
    }
    if let Some(failed) = count_failures(service, &mut status, &config, &results) {
        plan.group(failure_action::pause_or_roll_back(view, service, status, &config, failed, now));
        let why = &StopReason::UpdateStopped;
        for slot in slots.iter() {
            slot.call_off(now, overlap, why, plan);
        }
        return;
    }
    // A stop proves nothing, so the update goes on when the service has tasks again.
    let is_stopped = match service.spec.mode.replicas() {
        Some(0) => true,
        Some(_) => slots.is_empty() && !service.is_finished(),
        None => false,
    };
    let awaits_start = is_stopped && !status.state.is_rollback();
    if stale == 0 && !awaits_start && all_slots_have_lasted(view, &results, watch_time(&config), now, plan) {
        complete(&mut status, now);
    }
    if service.update.as_deref() != Some(&status) {
        plan.group([Change::Update(Service { update: Some(Box::new(status)), ..service.clone() }.into())]);
    }
    if sent_first::awaits_migration(view, service, now, plan) {
        return;
    }
    replace_next_slots(
        view,
        now,
        service,
        &Rollout { config, overlap, slots: &slots, results: &results },
        plan,
    );
}

/// Updates the tasks that an update left out because their node was paused, once the node accepts tasks
/// again. This does not count as a new update: if one of these tasks fails, the others keep their spec.
pub(super) fn catch_up(
    view: &View,
    now: Timestamp,
    leading_since: Timestamp,
    service: &Service,
    plan: &mut Plan,
) {
    if service.spec.mode != ServiceMode::Global || !may_have_stale_tasks(view, service) {
        return;
    }
    let staleness = Staleness::new(view, service);
    let slots = slots(view, service, &staleness);
    if slots.iter().any(Slot::is_to_change) {
        let config = update_config_of(view, service);
        let results = results(view, service, (&staleness, &slots), watch_time(&config));
        let overlap = Overlap::of(view, service, &config, leading_since);
        replace_next_slots(
            view,
            now,
            service,
            &Rollout { config, overlap, slots: &slots, results: &results },
            plan,
        );
    }
}

/// The state of the new spec in each slot that has it.
fn results<'a>(
    view: &'a View,
    service: &Service,
    (staleness, slots): (&Staleness<'_>, &[Slot<'a>]),
    monitor: Duration,
) -> Vec<SlotResult<'a>> {
    // The update does not wait for a task whose node is paused.
    let newest = slots.iter().filter_map(|slot| {
        slot.newest().filter(|task| slot.readiness != Readiness::Paused || task.is_assigned())
    });
    let awaited = awaited_owners(view, service);
    let result = |task: &'a Arc<Task>, with_added| {
        let result = SlotResult::of(view, service, staleness, task, monitor, with_added)?;
        let waits = task
            .restarts
            .as_deref()
            .and_then(|history| history.replaces)
            .is_some_and(|old| awaited.contains(&old));
        Some(if waits { SlotResult { settled_at: None, ..result } } else { result })
    };
    let replaced: Vec<_> = newest.clone().filter_map(|task| result(task, false)).collect();
    // Without a task to replace, as after a stop, the release has to prove itself in the slots that were added.
    let is_unjudged = replaced.is_empty() && slots.iter().all(|slot| slot.stale.is_empty());
    let is_updating = service.update.as_ref().is_some_and(|update| update.state == UpdateState::Updating);
    if is_unjudged && is_updating { newest.filter_map(|task| result(task, true)).collect() } else { replaced }
}

/// The settings of an update, and how far it has come.
struct Rollout<'r, 'v> {
    config: UpdateConfig,
    overlap: Overlap,
    slots: &'r [Slot<'v>],
    results: &'r [SlotResult<'v>],
}

/// Replaces as many tasks as the settings allow now.
fn replace_next_slots(
    view: &View,
    now: Timestamp,
    service: &Service,
    rollout: &Rollout<'_, '_>,
    plan: &mut Plan,
) {
    let Rollout { ref config, overlap, slots, results } = *rollout;
    let mut may_start = free_parallelism(
        &UpdateConfig { delay: config.delay.max(overlap.proof), ..*config },
        results,
        now,
        plan,
    );
    if overlap.serves_unhealthy {
        may_start = may_start.min(free_parallelism_without_health(view, config, slots, now, plan));
    }
    for slot in slots.iter() {
        slot.retire(now, overlap, plan);
    }
    // A canary that waits for requests still needs its tasks.
    if service
        .update
        .as_ref()
        .is_some_and(|update| update.held && update.canary != CanaryState::TooFewRequests)
    {
        return;
    }
    let mut due: Vec<(Urgency, &Slot<'_>)> =
        slots.iter().filter(|slot| slot.is_due()).map(|slot| (slot.urgency(overlap), slot)).collect();
    let has_handovers = slots.iter().any(|slot| !slot.stale.is_empty() && !slot.fresh.is_empty());
    if due.is_empty() && !has_handovers {
        return;
    }
    let replacer = Replacer { view, now, service, order: config.order, overlap };
    let mut may_wait = most_at_once(config);
    for slot in slots.iter().filter(|slot| !slot.stale.is_empty() && !slot.fresh.is_empty()) {
        let waits = slot.waits_for_node();
        if waits && (may_wait == 0 || slot.readiness == Readiness::Paused) {
            slot.call_off(now, overlap, &StopReason::UpdatePostponed, plan);
            continue;
        }
        may_wait -= usize::from(waits);
        slot.follow_order(&replacer, plan);
    }
    due.sort_by_key(|(urgency, _)| *urgency);
    let at_once =
        due.iter().filter(|(urgency, _)| *urgency == Urgency::Now && !overlap.restarts_old_tasks).count();
    let count = at_once.saturating_add(may_start.min(may_wait)).min(canary::room(service, slots));
    for (_, slot) in due.into_iter().take(count) {
        slot.replace(&replacer, plan);
    }
}

/// Maximum number of slots updated at the same time.
pub(crate) fn most_at_once(config: &UpdateConfig) -> usize {
    match config.parallelism {
        0 => usize::MAX,
        all => usize::try_from(all).unwrap_or(usize::MAX),
    }
}

/// How many more slots can be started now. A slot counts as busy until its task runs or has failed, and
/// during the delay after that.
fn free_parallelism(
    config: &UpdateConfig,
    results: &[SlotResult<'_>],
    now: Timestamp,
    plan: &mut Plan,
) -> usize {
    let mut waiting = 0_usize;
    let mut resting = 0;
    let mut gained = 0;
    for result in results {
        match result.settled_at {
            None => waiting += usize::from(result.holds_up),
            Some(_) if !result.holds_up => gained += usize::from(result.failure.is_none()),
            Some(at) => {
                if let Some(until) = at.wait_end(config.delay, now) {
                    resting += 1;
                    plan.wake(until);
                }
            }
        }
    }
    // Slots that did not run before but run now make up for slots that are waiting: as many tasks run as
    // before.
    let busy = waiting.saturating_sub(gained) + resting;
    match config.parallelism {
        0 => usize::MAX,
        _ => most_at_once(config).saturating_sub(busy),
    }
}

/// The same while no task is healthy. A check that may never pass is not waited for: a slot is busy until the program of its
/// new task has run for a moment.
fn free_parallelism_without_health(
    view: &View,
    config: &UpdateConfig,
    slots: &[Slot<'_>],
    now: Timestamp,
    plan: &mut Plan,
) -> usize {
    let pause = config.handover_time().max(config.delay);
    let mut busy = 0;
    for task in slots.iter().filter_map(Slot::newest) {
        let has_had_node = task.is_assigned() || in_same_slot(view, task).any(|old| old.is_assigned());
        let is_done = task.status.state == TaskState::Starting && plan.has_passed(task.status.at, pause, now);
        busy += usize::from(has_had_node && !is_done);
    }
    most_at_once(config).saturating_sub(busy)
}

fn complete(status: &mut UpdateStatus, now: Timestamp) {
    let (state, message) = if status.state.is_rollback() {
        (UpdateState::RollbackCompleted, "rollback completed")
    } else {
        (UpdateState::Completed, "update completed")
    };
    status.state = state;
    status.held = false;
    status.message = match status.canary {
        CanaryState::Promoted => status.message.after(&format!("{message}; ")),
        _ => message.into(),
    };
    status.completed_at = Some(now);
}
