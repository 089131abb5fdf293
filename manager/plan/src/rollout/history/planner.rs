//! The planner that keeps the history of stacks, and takes a failed deployment back.

use std::collections::BTreeSet;

use skep_model::{
    Change, Kind, ObjectKey, Redactable, RevisionCause, RevisionOutcome, StackRevision, Timestamp,
};
use skep_store::{Scratch, View};

use super::outcome::{Progress, end_revision, progress};
use super::record::{
    NewRevision, is_unrecorded, recovered, remove_revision, service_changes, successful_retry,
};
use super::rollback::roll_back;
use super::target::{last_good, original};
use crate::rollout::release::RollbackOptions;
use crate::rounds::reconciler::{Plan, Reconciler};

/// Gives revisions their outcome, records changes of single services, and deletes the history of stacks that are gone.
#[derive(Clone, Copy, Debug, Default)]
pub struct StackHistory;

impl Reconciler for StackHistory {
    fn name(&self) -> &'static str {
        "stack history"
    }

    fn watches(&self) -> &'static [Kind] {
        &[
            Kind::StackRevision,
            Kind::Service,
            Kind::Task,
            Kind::Cluster,
            Kind::Network,
            Kind::Secret,
            Kind::Config,
        ]
    }

    fn plan(&self, view: &View, now: Timestamp) -> Plan {
        self.plan_since(view, now, 0)
    }

    fn plan_since(&self, view: &View, now: Timestamp, settled: u64) -> Plan {
        let mut plan = Plan::default();
        let mut changed = BTreeSet::new();
        for record in view.open_stack_revisions() {
            if changed.contains(&record.name) {
                continue;
            }
            let changes = if view.has_stack(&record.name) {
                conclude(view, record, now, &mut plan)
            } else {
                forget_stack(view, &record.name)
            };
            if !changes.is_empty() {
                changed.insert(record.name.clone());
            }
            plan.group(changes);
        }
        for name in stacks_to_check(view, settled).difference(&changed) {
            let changes = service_changes(view, name, now);
            plan.group(if changes.is_empty() { successful_retry(view, name, now) } else { changes });
        }
        plan
    }
}

/// The stacks in which a service may have changed, or has recovered.
fn stacks_to_check(view: &View, settled: u64) -> BTreeSet<String> {
    // The format may just have been raised.
    let has_cluster_changed = view.changed_at(Kind::Cluster) > settled;
    let changed = if has_cluster_changed { None } else { view.services_changed_since(settled) };
    let Some(changed) = changed else {
        let names = view.all_stack_revisions().map(|record| record.name.clone());
        return names
            .chain(view.services().filter_map(|service| service.spec.stack().map(str::to_owned)))
            .collect();
    };
    let mut names = BTreeSet::new();
    for id in changed {
        let service = view.service(id);
        if let Some(service) = service
            && let Some(stack) = service.spec.stack()
            && !names.contains(stack)
            && (is_unrecorded(view, stack, service) || recovered(view, stack).is_some())
        {
            names.insert(stack.to_owned());
        }
        // A service that was removed, or has lost its label, has left the stack of an earlier spec.
        let earlier = view.service_releases(id).filter_map(|revision| revision.spec.stack());
        let left = earlier.filter(|stack| service.is_none_or(|service| service.spec.stack() != Some(stack)));
        names.extend(left.map(str::to_owned));
    }
    names
}

/// Gives a revision its outcome once that is known, and rolls a failed one back if its policy says so. It does not time
/// out while a user has paused one of its updates.
fn conclude(view: &View, record: &StackRevision, now: Timestamp, plan: &mut Plan) -> Vec<Change> {
    if record.outcome != RevisionOutcome::InProgress {
        return Vec::new();
    }
    let error = match progress(view, record) {
        Progress::Done => {
            return vec![end_revision(record, RevisionOutcome::Succeeded, Redactable::default(), now)];
        }
        Progress::Superseded => {
            return vec![end_revision(record, RevisionOutcome::Superseded, Redactable::default(), now)];
        }
        Progress::Failed(error) => error,
        Progress::Waiting(service) => {
            let Some(limit) = record.policy.timeout else { return Vec::new() };
            if is_held(view, record) {
                return Vec::new();
            }
            let deadline = record.at.plus(limit);
            if now < deadline {
                plan.wake(deadline);
                return Vec::new();
            }
            format!("service {service} was not ready after {limit:?}").into()
        }
    };
    if !record.policy.rolls_back {
        return vec![end_revision(record, RevisionOutcome::Failed, error, now)];
    }
    roll_back_failed(view, record, &error, now).unwrap_or_else(|obstacle| {
        vec![end_revision(
            record,
            RevisionOutcome::Failed,
            error.before(&format!("; it cannot be rolled back: {obstacle}")),
            now,
        )]
    })
}

fn is_held(view: &View, record: &StackRevision) -> bool {
    let mut updates =
        record.services.iter().filter_map(|recorded| view.service(recorded.id)?.update.as_ref());
    updates.any(|update| update.held)
}

fn roll_back_failed(
    view: &View,
    failed: &StackRevision,
    error: &Redactable,
    now: Timestamp,
) -> Result<Vec<Change>, String> {
    let target =
        last_good(view, &failed.name, failed.revision).ok_or("there is no earlier revision that worked")?;
    let mut scratch = Scratch::new(view.clone());
    scratch.apply([end_revision(failed, RevisionOutcome::RolledBack, error.clone(), now)]);
    let message = format!("revision {} failed", failed.revision);
    let new =
        NewRevision { cause: RevisionCause::AutomaticRollback, message, at: now, ..NewRevision::default() };
    scratch
        .apply(roll_back(&scratch.view(), original(view, target), new, RollbackOptions::default())?.changes);
    Ok(scratch.into_transaction().changes)
}

/// Deletes the history of a stack of which nothing is left. Docker's client removes a stack object by object, so no
/// single call does that.
fn forget_stack(view: &View, name: &str) -> Vec<Change> {
    let stack = view
        .stack_named(name)
        .map(|stack| Change::Remove { key: ObjectKey::Stack(stack.id), version: stack.meta.version });
    view.stack_revisions(name)
        .map(|record| remove_revision(record))
        .chain(stack)
        .chain(super::kept_revision(view, name))
        .collect()
}
