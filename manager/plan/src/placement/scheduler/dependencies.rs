//! Checks whether a service's `pre_start` steps have succeeded, and the services that it depends on are ready
//! (`depends_on`). Until then, the scheduler gives the service's tasks no node.

use std::collections::BTreeSet;
use std::sync::Arc;

use skep_model::{
    Dependency, DependencyCondition, PreStart, ReleaseState, Service, ServiceId, ServiceMode, ServiceSpec,
    Task, TaskError, TaskState,
};
use skep_store::View;

use crate::rollout::history::migrating_predecessor;
use crate::rollout::release::{awaited_successor, is_halted, is_same_release, is_taking_route, is_unproven};
use crate::rollout::update::{Staleness, is_interchangeable};

/// The reason why tasks of this spec must not start yet; none if they may.
///
/// Once a task like these has run, its successors wait only for a while ([`crate::restarts::comeback`]). Otherwise one
/// failure could spread to all dependent services.
pub(crate) fn unmet_dependency(
    view: &View,
    service: ServiceId,
    version: u64,
    spec: &ServiceSpec,
) -> Option<TaskError> {
    // Pruning removes a service in the middle of a round, and with it the record of its steps.
    let Some(owner) = view.owner(service) else { return Some(TaskError::ServiceRemoved) };
    let stands_in = owner.id == service && owner.may_stand_in(version);
    if !stands_in && let Some(pruned) = migrating_predecessor(view, owner) {
        let service = pruned.spec.name.clone();
        let goal = "finish its pre_start step".into();
        return Some(TaskError::WaitingForDependency { service, new_release: false, goal });
    }
    if !stands_in && let Some(dependant) = view.service(service) {
        // A release that a newer one has replaced while it waited never gets its turn.
        let was_held = version != dependant.spec_version
            && !(spec.pre_start.is_empty() && spec.depends_on.is_empty())
            && !was_let_in(view, service, spec);
        if let Some(steps) = dependant.awaited_steps().filter(|steps| was_held || version >= steps.version) {
            return awaited_step(view, dependant, steps);
        }
        if was_held && spec.task.container != dependant.spec.task.container {
            return Some(TaskError::WaitingForNewerRelease);
        }
        if version == dependant.spec_version
            && let Some(successor) = awaited_successor(view, dependant)
        {
            let service = successor.spec.name.clone();
            return Some(TaskError::WaitingForDependency {
                service,
                new_release: false,
                goal: "take over".into(),
            });
        }
    }
    if !stands_in && let Some(error) = super::migrations::awaited_migration(view, service, version) {
        return Some(error);
    }
    if spec.depends_on.is_empty() {
        return None;
    }
    let is_alike = |other: &ServiceSpec| is_interchangeable(other, spec);
    let alike =
        view.service_releases(service).filter(|other| other.spec_version == version || is_alike(&other.spec));
    let alike: Vec<u64> = alike.map(|other| other.spec_version).collect();
    if view.service_tasks(service).any(|task| alike.contains(&task.spec_version) && has_run(task)) {
        return None;
    }
    let restarted =
        view.service_releases(service).filter(|other| other.spec.equals_apart_from_settings(spec));
    let restarted: Vec<u64> = restarted.map(|other| other.spec_version).collect();
    // A deployment retries a service that has failed in the same way as a restart.
    let has_served = |task: &Task| has_run(task) && task.status.state != TaskState::Failed;
    if view.service_tasks(service).any(|task| restarted.contains(&task.spec_version) && has_served(task)) {
        return None;
    }
    let updated_at = if stands_in { None } else { updated_at(view, service, spec) };
    let direct = spec
        .depends_on
        .iter()
        .find_map(|dependency| unready_dependency(view, service, dependency, updated_at));
    direct.or_else(|| {
        let mut indirect = needed_through_migrations(view, spec).into_iter();
        indirect.find_map(|dependency| unready_dependency(view, service, dependency, None))
    })
}

/// What the migrations that a service waits for depend on, unless it is stopped. Compose runs a migration at every start, so many
/// files name their database only there. Here a finished one does not run again.
pub(crate) fn needed_through_migrations<'v>(view: &'v View, spec: &ServiceSpec) -> Vec<&'v Dependency> {
    let is_migration =
        |dependency: &&Dependency| dependency.condition == DependencyCondition::CompletedSuccessfully;
    let mut open: Vec<&String> =
        spec.depends_on.iter().filter(is_migration).map(|entry| &entry.service).collect();
    let mut seen = BTreeSet::new();
    let mut needed = Vec::new();
    while let Some(name) = open.pop() {
        let Some(migration) = view.service_named(name).filter(|service| seen.insert(service.id)) else {
            continue;
        };
        for dependency in &migration.spec.depends_on {
            let is_to_run =
                |other: &Arc<Service>| other.spec.name != spec.name && other.spec.mode.replicas() != Some(0);
            if is_migration(&dependency) {
                open.push(&dependency.service);
            } else if view.service_named(&dependency.service).is_some_and(is_to_run) {
                needed.push(dependency);
            }
        }
    }
    needed
}

/// Whether a service that this one depends on has a release that is not proven yet, has failed, or was rolled back.
pub(crate) fn awaits_other_release(view: &View, service: &Service) -> bool {
    let mut dependencies =
        service.spec.depends_on.iter().filter_map(|dependency| view.service_named(&dependency.service));
    dependencies.any(|other| {
        let is_new = other.proven == 0 || is_unproven(view, other);
        let is_in_doubt = matches!(
            other.releases.wanted.state,
            ReleaseState::Waiting | ReleaseState::RollingOut | ReleaseState::Failed
        );
        (is_new && is_in_doubt)
            || was_rolled_back(view, service.id, other, updated_at(view, service.id, &service.spec))
    })
}

/// Whether the dependency has left the release that the service was deployed with.
pub(super) fn was_rolled_back(
    view: &View,
    dependant: ServiceId,
    dependency: &Service,
    updated_at: Option<u64>,
) -> bool {
    let Some(updated_at) = updated_at else { return false };
    // A service that goes back too is not held against it.
    if view.owner(dependant).is_some_and(|dependant| is_rollback(dependant)) {
        return false;
    }
    let is_back = dependency.update.as_ref().is_some_and(|update| update.state.is_rollback());
    (is_back && written_at(view, dependency) > updated_at)
        || went_back_alone(view, dependant, dependency)
        || is_left_behind(view, dependant, dependency).unwrap_or(false)
}

/// Whether the service still has the image of a deployment that it has never run, and from which the dependency was rolled
/// back. Updating other settings of either does not change that.
fn is_left_behind(view: &View, dependant: ServiceId, dependency: &Service) -> Option<bool> {
    let dependant = view.owner(dependant)?;
    let stack = dependant.spec.stack()?;
    let deployment = view.stack_revisions(stack).rfind(|revision| revision.cause.sets_whole_stack())?;
    let went_back = |service: &Service| {
        let mut since =
            view.stack_revisions(stack).filter(|revision| revision.revision > deployment.revision);
        since
            .any(|revision| revision.service(&service.spec.name).is_some_and(|recorded| recorded.rolled_back))
    };
    let deployed =
        |service: &Service| view.release(service.id, deployment.service(&service.spec.name)?.spec_version);
    Some(
        went_back(dependency)
            && !went_back(dependant)
            && dependant.releases.at(deployed(dependant)?.spec_version)?.state != ReleaseState::Proven
            && dependant.spec.has_same_image(&deployed(dependant)?.spec)
            && !is_same_release(view, &dependency.spec, &deployed(dependency)?.spec),
    )
}

fn is_rollback(service: &Service) -> bool {
    service.releases.wanted.cause == skep_model::ReleaseCause::Rollback
}

/// Whether a task with this container has had a node.
fn was_let_in(view: &View, service: ServiceId, spec: &ServiceSpec) -> bool {
    let same =
        view.service_releases(service).filter(|release| release.spec.task.container == spec.task.container);
    let same: Vec<u64> = same.map(|release| release.spec_version).collect();
    view.service_tasks(service).any(|task| task.is_assigned() && same.contains(&task.spec_version))
}

/// The store's version at which the service, or the one whose step it is, was last deployed. None if the spec has served
/// before: then any release of its dependencies will do, as it must after a stop.
pub(super) fn updated_at(view: &View, service: ServiceId, spec: &ServiceSpec) -> Option<u64> {
    let dependant = view.owner(service).filter(|owner| match view.release(owner.id, owner.proven) {
        Some(proven) => !is_interchangeable(&proven.spec, spec) && !is_same_release(view, &proven.spec, spec),
        None => true,
    })?;
    let stack =
        dependant.spec.stack().and_then(|name| view.stack_named(name)).map(|stack| stack.meta.version);
    Some(written_at(view, dependant).max(stack.unwrap_or_default()))
}

/// The store's version at which the service got its spec. One of this round is not written yet.
pub(crate) fn written_at(view: &View, service: &Service) -> u64 {
    let revision = view.release(service.id, service.spec_version);
    revision.map(|release| release.meta.version).filter(|version| *version != 0).unwrap_or(u64::MAX)
}

fn awaited_step(view: &View, service: &Service, steps: &PreStart) -> Option<TaskError> {
    let mut running = view.wanted_tasks(service.id.steps()).filter(|task| task.is_assigned());
    match running.find(|task| steps.is_running() && task.spec_version != steps.version_of(steps.done)) {
        None => steps.obstacle(),
        Some(earlier) => Some(TaskError::WaitingForEarlierStep {
            step: steps.done + 1,
            steps: steps.steps,
            task: earlier.id,
            service: service.spec.name.clone(),
        }),
    }
}

/// Why a dependency is not ready; none if it is. An update waits for its current release.
pub(super) fn unready_dependency(
    view: &View,
    dependant: ServiceId,
    dependency: &Dependency,
    updated_at: Option<u64>,
) -> Option<TaskError> {
    let name = &dependency.service;
    let Some(service) = view.service_named(name) else {
        return dependency.required.then(|| TaskError::DependencyMissing { service: name.clone() });
    };
    if was_rolled_back(view, dependant, service, updated_at) {
        return Some(TaskError::DependencyRolledBack { service: name.clone() });
    }
    if service.is_finished() {
        return None;
    }
    let counts = view.task_counts(service.id);
    let staleness = Staleness::new(view, service);
    let is_current = |task: &&Arc<Task>| !service.is_on_trial() && !staleness.is_stale(task);
    let mut current = view.service_tasks(service.id).filter(|task| updated_at.is_none() || is_current(task));
    let is_at_stake = updated_at.is_some()
        && view.owner(dependant).is_some_and(|owner| {
            owner.proven != 0 && (is_unproven(view, service) || is_taking_route(service, owner))
        });
    let (ready, what) = match dependency.condition {
        // No proven release is given up before the dependency's is proven. But a rollback is in a hurry, and the update
        // of a service waits for those that share its network.
        DependencyCondition::Started | DependencyCondition::Healthy if is_at_stake => {
            let follows_at_once = view
                .owner(dependant)
                .is_some_and(|owner| is_rollback(owner) || owner.spec.task.network_of == *name);
            let runs = current.any(|task| task.is_wanted() && task.status.state == TaskState::Running);
            (follows_at_once && runs && !is_halted(service), "run")
        }
        DependencyCondition::Started => (current.any(|task| has_started(task)), "start"),
        // A task with a health check counts as running only after its first success.
        DependencyCondition::Healthy => {
            (current.any(|task| task.is_wanted() && task.status.state == TaskState::Running), "be healthy")
        }
        // A migration holds back its own release, not the one that has served.
        DependencyCondition::CompletedSuccessfully
            if updated_at.is_none() && view.owner(dependant).is_some_and(|owner| owner.proven != 0) =>
        {
            return None;
        }
        DependencyCondition::CompletedSuccessfully => {
            let wanted = match service.spec.mode {
                ServiceMode::ReplicatedJob { total_completions, .. } => total_completions,
                _ => u64::from(counts.slots).max(1),
            };
            let is_done =
                |task: &&Arc<Task>| task.status.state == TaskState::Complete && !staleness.is_stale(task);
            let done = || view.wanted_tasks(service.id).filter(is_done).count() as u64;
            (u64::from(counts.complete) >= wanted && done() >= wanted, "complete successfully")
        }
    };
    let has_older = || view.wanted_tasks(service.id).any(|task| has_run(task) && staleness.is_stale(task));
    (!ready).then(|| TaskError::WaitingForDependency {
        service: name.clone(),
        new_release: has_older(),
        goal: what.into(),
    })
}

/// Whether the dependency has returned to a release from before the last deployment, and the service has not. The history still
/// shows that when the rollback itself is forgotten.
fn went_back_alone(view: &View, dependant: ServiceId, dependency: &Service) -> bool {
    let deployed = |service: &Service| {
        let record = view
            .stack_revisions(service.spec.stack()?)
            .rfind(|revision| revision.cause.sets_whole_stack())?;
        view.release(service.id, record.service(&service.spec.name)?.spec_version)
    };
    let runs_release = |service: &Service, spec: &ServiceSpec| is_same_release(view, &service.spec, spec);
    let left = deployed(dependency).filter(|release| {
        release.spec_version != dependency.spec_version && !runs_release(dependency, &release.spec)
    });
    left.is_some_and(|left| {
        view.service_releases(dependency.id).any(|release| {
            release.spec_version < left.spec_version && runs_release(dependency, &release.spec)
        }) && view.owner(dependant).is_some_and(|dependant| {
            deployed(dependant).is_some_and(|release| runs_release(dependant, &release.spec))
        })
    })
}

fn has_started(task: &Task) -> bool {
    task.status.state == TaskState::Starting || has_run(task)
}

pub(crate) fn has_run(task: &Task) -> bool {
    task.status.state == TaskState::Running
        || task.timeline.iter().any(|(state, _)| *state == TaskState::Running)
}
