//! The changes of a service's spec: a new release, a rollback, and an operator's commands.

use std::sync::Arc;

use skep_model::{
    Change, Meta, Redactable, Service, ServiceRelease, ServiceSpec, Timestamp, UpdateState, UpdateStatus,
};
use skep_store::View;

use super::proof::{proven, proven_now, records_proof};
use super::settings::{as_now, is_same_release, with_rotated_secrets};
use super::stage::has_failed;

/// A service after such a change, with the specs that its tasks will refer to.
#[derive(Clone, Debug)]
pub struct Transition {
    pub service: Service,
    releases: Vec<ServiceRelease>,
}

impl Transition {
    /// Makes this spec the wanted one. Unless it only scales the service, an update ends, and one that has failed is tried again.
    pub fn to(view: &View, service: &Service, spec: ServiceSpec, now: Timestamp) -> Self {
        let Some(scaled) = service.scaled_to(&spec) else { return Self::release(view, service, spec, now) };
        let mut next = Self::new(view, service, scaled, now);
        if service.spec.mode.replicas() == Some(0) {
            // No rollback is to stop it again.
            next.service.previous_spec.clone_from(&service.previous_spec);
        }
        next
    }

    /// Returns to an earlier release. Its `pre_start` steps do not run again: they would not undo those of the newer one.
    pub fn back(
        view: &View,
        service: &Service,
        spec: ServiceSpec,
        message: Redactable,
        now: Timestamp,
    ) -> Self {
        let mut next = Self::release(view, service, spec, now);
        let state = UpdateState::RollbackStarted;
        let rollback = UpdateStatus { state, started_at: now, message, ..UpdateStatus::default() };
        // Jobs are neither updated nor rolled back in steps.
        next.service.update = Some(Box::new(rollback)).filter(|_| !service.spec.mode.is_job());
        // Undoing a scaling is no way round the steps.
        next.service.pre_start =
            service.pre_start.clone().filter(|_| next.service.spec.is_same_release(&service.spec));
        next
    }

    /// Applies a restart or a rotation to the wanted release and to the proven one. A release that waits or has failed stays so.
    pub fn operate(view: &View, service: &Service, edit: &dyn Fn(&mut ServiceSpec), now: Timestamp) -> Self {
        let edited = |spec: &ServiceSpec| {
            let mut spec = spec.clone();
            edit(&mut spec);
            spec
        };
        let is_other = |it: &&Arc<ServiceRelease>| {
            service.awaited_steps().is_some()
                || service.is_on_trial()
                || !is_same_release(view, &it.spec, &service.spec)
        };
        let proven = view.release(service.id, proven_now(view, service, now)).filter(is_other);
        let Some(proven) = proven.filter(|_| records_proof(view)) else {
            let mut next = Self::release(view, service, edited(&service.spec), now);
            if next.service.spec.is_same_release(&service.spec) {
                next.service.pre_start.clone_from(&service.pre_start);
            }
            return next;
        };
        let [proven, wanted] = [(1, &proven.spec), (2, &service.spec)].map(|(step, spec)| ServiceRelease {
            service: service.id,
            spec_version: service.spec_version + step,
            meta: Meta::default(),
            spec: Arc::new(edited(spec)),
        });
        let next = Service {
            proven: proven.spec_version,
            spec_version: wanted.spec_version,
            spec: Arc::clone(&wanted.spec),
            update: service.update.clone().filter(|_| service.has_open_update()),
            ..service.clone()
        };
        Self { service: next, releases: vec![proven, wanted] }
    }

    pub fn changes(self) -> Vec<Change> {
        let releases = self.releases.into_iter().map(|release| Change::Create(release.into()));
        [Change::Update(self.service.into())].into_iter().chain(releases).collect()
    }

    fn release(view: &View, service: &Service, spec: ServiceSpec, now: Timestamp) -> Self {
        let (next, release) = service.with_spec(Arc::new(spec), now);
        Self { releases: vec![release], ..Self::new(view, service, next, now) }
    }

    fn new(view: &View, service: &Service, mut next: Service, now: Timestamp) -> Self {
        let mut proven = proven_now(view, service, now);
        // A restart or rotation that a new release interrupts still holds if that fails. So does a restart that a rotation interrupts.
        let is_interrupted = |it: &Arc<ServiceRelease>| match it.spec.is_same_release(&service.spec) {
            true => !next.spec.is_same_release(&service.spec),
            false => {
                !has_failed(service)
                    && is_same_release(view, &it.spec, &service.spec)
                    && !is_same_release(view, &next.spec, &service.spec)
            }
        };
        if view.release(service.id, proven).is_some_and(is_interrupted) {
            proven = service.spec_version;
        }
        next.previous_spec = previous_after(view, service, proven, &next.spec);
        next.proven = if records_proof(view) { proven } else { 0 };
        Self { service: next, releases: Vec::new() }
    }
}

/// What a rollback returns to once `spec` is the wanted one.
fn previous_after(
    view: &View,
    service: &Service,
    proven: u64,
    spec: &ServiceSpec,
) -> Option<Arc<ServiceSpec>> {
    let is_other = |it: &Arc<ServiceSpec>| !is_same_release(view, it, spec);
    let is_doubtful = has_failed(service) || service.awaited_steps().is_some() || service.is_on_trial();
    if !is_other(&service.spec) {
        // Without an earlier release, a rollback undoes this change, as scripts for Docker expect.
        let stays =
            is_doubtful || *spec == *service.spec || service.previous_spec.as_ref().is_some_and(is_other);
        return if stays { service.previous_spec.clone() } else { Some(Arc::clone(&service.spec)) };
    }
    let good = match view.release(service.id, proven) {
        Some(proven) => Some(Arc::new(ServiceSpec::clone(&proven.spec).scaled_like(&service.spec))),
        None if is_doubtful => service.previous_spec.clone(),
        None => Some(Arc::clone(&service.spec)),
    };
    good.filter(is_other)
}

/// The spec to which a user's rollback returns. It keeps what an operator has set, unless there is nothing else to undo.
pub fn rollback_target(view: &View, service: &Service) -> Option<ServiceSpec> {
    let is_other = |spec: &ServiceSpec| !spec.is_same_release(&service.spec);
    let before_failure = has_failed(service).then(|| before_update(view, service)).flatten();
    before_failure.filter(is_other).or_else(|| {
        let previous = service.previous_spec.as_deref()?;
        let earlier = Some(with_rotated_secrets(view, as_now(service, previous))).filter(is_other);
        Some(earlier.unwrap_or_else(|| previous.clone().protected_like(&service.spec)))
    })
}

/// What a failed update returns to. If it was a restart or a rotation, that is undone.
pub(crate) fn before_update(view: &View, service: &Service) -> Option<ServiceSpec> {
    let before = proven(view, service).map(|release| &release.spec).or(service.previous_spec.as_ref())?;
    let mut spec = as_now(service, before);
    // So the tasks that the update has not reached can stay.
    spec.task.force_update = before.task.force_update;
    Some(if is_same_release(view, &spec, &service.spec) { spec } else { with_rotated_secrets(view, spec) })
}
