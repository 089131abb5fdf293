//! The steps from which all changes of a service's releases are made.

use std::sync::Arc;

use skep_model::{
    Change, Deferred, Meta, OneTimeRun, OperatorSettings, Redactable, Release, ReleaseCause, ReleaseEvent,
    ReleaseState, Releases, ScaleReset, Service, ServiceRelease, ServiceSpec, Task, TaskState, Timestamp,
};
use skep_store::View;

use super::exposure::{has_same_exposure, routes_in_force, same_port};
use super::fallback::{is_halted, is_updating};
use super::judge::{first_monitor_time, has_lasted};
use super::maintenance::paused_routes;
use super::one_time::{has_finished, is_migration, runs_once};
use super::rollback::follows_rollback;
use super::rotations::is_same_release;
use crate::rollout::update::is_interchangeable;
use crate::rounds::reconciler::Plan;

/// A service while it is being changed.
#[derive(Clone, Debug)]
pub struct Transition<'v> {
    pub(super) view: &'v View,
    pub(super) now: Timestamp,
    /// The service as it was.
    pub(super) before: &'v Service,
    /// Its spec lacks the operator's settings until [`Self::service`] composes it.
    pub(super) next: Service,
    pub(super) releases: Releases,
    /// The new spec versions, to which tasks will refer.
    pub(super) versions: Vec<ServiceRelease>,
}

impl<'v> Transition<'v> {
    pub(crate) fn new(view: &'v View, service: &'v Service, now: Timestamp) -> Self {
        let releases = Releases::clone(&service.releases);
        Self { view, now, before: service, next: service.clone(), releases, versions: Vec::new() }
    }

    /// The service afterwards, as it is stored.
    pub fn service(&self) -> Service {
        let mut service = self.next.clone();
        let mut releases = self.releases.clone();
        let spec = releases.settings_in_force().apply(ServiceSpec::clone(&service.spec));
        if spec != *service.spec {
            service.spec = Arc::new(spec);
        }
        releases
            .deferred
            .take_if(|deferred| deferred.before.is_none() && deferred.scale_reset == ScaleReset::None);
        if let Some(Deferred { before: Some(before), routes, .. }) = &mut releases.deferred {
            *routes = routes_in_force(self.view, &service, before, releases.wanted.state);
        }
        *service.releases = releases;
        if service.schedule() != self.before.schedule() {
            service.runs.get_or_insert_default().next_at = Timestamp::NEVER;
        }
        Service { paused_routes: paused_routes(self.view, self.before, &service), ..service }
    }

    /// What to write; nothing if the service stays as it is.
    pub fn changes(self) -> Vec<Change> {
        let service = self.service();
        if service == *self.before {
            return Vec::new();
        }
        let versions = self.versions.into_iter().map(|version| Change::Create(version.into()));
        [Change::Update(service.into())].into_iter().chain(versions).collect()
    }

    /// Gives the wanted release its next state.
    pub(super) fn advance(&mut self, event: ReleaseEvent, error: Redactable) {
        let wanted = &mut self.releases.wanted;
        let state = wanted.state.after(event);
        if state != wanted.state {
            wanted.state = state;
            wanted.error = error;
        }
        if event == ReleaseEvent::Passed {
            // A program that is meant to end serves nobody, and standing in would run it again.
            self.next.proven = if runs_once(self.view, self.before) { 0 } else { self.next.spec_version };
            self.releases.wanted.opened_slots.clear();
            self.releases.interrupted.clear();
        }
    }

    /// Makes a new release the wanted one. A rolling update of the one before ends.
    pub(super) fn begin(&mut self, spec: ServiceSpec, cause: ReleaseCause) {
        let old_spec = &self.before.spec;
        let stays_finished = self.releases.wanted.run != OneTimeRun::None
            && has_finished(self.view, self.before)
            && spec.mode == old_spec.mode
            && is_interchangeable(&spec, old_spec);
        let run = if stays_finished { OneTimeRun::Finished } else { OneTimeRun::None };
        let has_unproven_replicas = self.releases.wanted.state != ReleaseState::Proven
            && (self.releases.wanted.adds_replicas || self.next.proven == 0);
        let adds_replicas = has_unproven_replicas || spec.mode.replicas() > old_spec.mode.replicas();
        self.pass_on_opened_data(cause);
        self.replace_spec(spec);
        self.advance(ReleaseEvent::Replaced, Redactable::default());
        if has_finished(self.view, self.before) {
            self.releases.wanted.run = OneTimeRun::Finished;
        }
        let new = Release { number: self.next.spec_version, cause, adds_replicas, run, ..Release::default() };
        let old = std::mem::replace(&mut self.releases.wanted, new);
        self.forget_unrecorded(old.number);
        self.releases.earlier.push(old);
    }

    /// Gives the wanted release a new spec version, whose tasks and steps start from the beginning.
    pub(super) fn replace_spec(&mut self, spec: ServiceSpec) {
        self.releases.settings.restarts = spec.task.force_update;
        self.next.proven = self.fallback_for(&spec);
        let previous_spec = self.previous_spec_for(&spec);
        let (next, _) = self.next.with_spec(Arc::new(spec), self.now);
        self.next = Service { previous_spec, ..next };
        self.store_version(Arc::clone(&self.next.spec));
    }

    /// Stores a spec under the next version, and returns that.
    pub(super) fn add_version(&mut self, spec: Arc<ServiceSpec>) -> u64 {
        self.next.spec_version += 1;
        self.store_version(spec);
        self.next.spec_version
    }

    pub(super) fn store_version(&mut self, mut spec: Arc<ServiceSpec>) {
        // The history reads a scheduled job's deployed number of tasks from here.
        if spec.schedule.is_some() && self.releases.settings.replicas.is_some() {
            let deployed =
                OperatorSettings { replicas: self.releases.replicas, ..OperatorSettings::of(&spec) };
            spec = Arc::new(deployed.apply(ServiceSpec::clone(&spec)));
        }
        let Service { id, spec_version, .. } = self.next;
        self.versions.push(ServiceRelease { service: id, spec_version, meta: Meta::default(), spec });
    }

    /// Keeps the routes, ports and schedule that are in force, if the new release has others.
    pub(super) fn defer_exposure(&mut self) {
        let old = self.before;
        let is_old_proven = self.next.proven == old.spec_version;
        let in_force = match old.spec_before() {
            // It has been proven, but its deployment has not succeeded. So what both have is in force.
            Some(before) if is_old_proven => {
                let mut both =
                    ServiceSpec { routes: old.served_routes().to_vec(), ..ServiceSpec::clone(before) };
                let added = old.spec.endpoint.ports.iter().filter(|port| same_port(before, port).is_none());
                both.endpoint.ports.extend(added);
                Arc::new(both)
            }
            Some(before) => Arc::clone(before),
            None => Arc::clone(&old.spec),
        };
        let deferred = self.releases.deferred.get_or_insert_default();
        let has_served = self.next.proven != 0 || old.spec_before().is_some();
        let is_needed = has_served && !has_same_exposure(&in_force, &self.next.spec);
        deferred.before = is_needed.then_some(in_force);
        deferred.routes.clear();
    }

    pub(crate) fn defer_exposure_until_stack_succeeds(&mut self) {
        self.defer_exposure();
        self.releases.deferred.get_or_insert_default().awaits_stack = true;
    }

    pub(crate) fn set_scale_reset(&mut self, reset: ScaleReset) {
        self.releases.deferred.get_or_insert_default().scale_reset = reset;
    }

    /// The spec version that stands in if a release with this spec fails; 0 if there is none.
    fn fallback_for(&self, spec: &ServiceSpec) -> u64 {
        let Self { view, before: old, .. } = *self;
        if runs_once(view, old) || is_migration(view, spec) || (spec.mode.is_job() && spec.schedule.is_none())
        {
            return 0;
        }
        let is_kept = match self.releases.wanted.cause {
            // A first release has no better one to compete with.
            _ if self.next.proven == 0 => self.has_served_so_far(),
            // These are proven releases too. They still hold if what interrupts them fails.
            ReleaseCause::Restart => !spec.equals_apart_from_settings(&old.spec),
            ReleaseCause::Rotation | ReleaseCause::Rollback => {
                !is_halted(old) && !is_same_release(view, spec, &old.spec)
            }
            ReleaseCause::Update => false,
        };
        if is_kept { old.spec_version } else { self.next.proven }
    }

    /// Whether a first release that is not proven yet has a task which runs at its first attempt, or has lasted.
    fn has_served_so_far(&self) -> bool {
        let Self { view, now, before: old, .. } = *self;
        let serves = |task: &Arc<Task>| {
            let is_first_attempt = task.status.state == TaskState::Running && task.restarts.is_none();
            is_first_attempt
                || has_lasted(view, task, first_monitor_time(view, old), now, &mut Plan::default())
        };
        !old.spec.mode.is_job()
            && old.awaited_steps().is_none()
            && !is_updating(view, old)
            && view.wanted_tasks(old.id).any(serves)
    }

    /// Docker's `PreviousSpec` once this spec is the wanted one: the last other release that has worked.
    pub(super) fn previous_spec_for(&self, spec: &ServiceSpec) -> Option<Arc<ServiceSpec>> {
        let Self { view, before: old, .. } = *self;
        let is_other = |other: &Arc<ServiceSpec>| !is_same_release(view, other, spec);
        let is_doubtful = is_halted(old) || old.awaited_steps().is_some() || old.is_on_trial();
        if !is_other(&old.spec) {
            // Without an earlier release, it is the spec before this change, as scripts for Docker expect.
            let has_had_other = old.previous_spec.as_ref().map_or_else(|| follows_rollback(old), is_other);
            let stays = is_doubtful || has_had_other || *spec == *old.spec;
            return if stays { old.previous_spec.clone() } else { Some(Arc::clone(&old.spec)) };
        }
        let good = match view.release(old.id, self.next.proven) {
            Some(proven) => {
                let restarts = proven.spec.task.force_update;
                let settings = OperatorSettings { restarts, ..OperatorSettings::of(&old.spec) };
                Some(Arc::new(settings.apply(ServiceSpec::clone(&proven.spec))))
            }
            None if is_doubtful => old.previous_spec.clone(),
            None => Some(Arc::clone(&old.spec)),
        };
        good.filter(is_other)
    }

    /// Drops the earlier releases that no revision names. The last of them ends before the spec version `end`.
    fn forget_unrecorded(&mut self, end: u64) {
        let id = self.next.id;
        let versions = self.view.service_releases(id).map(|release| release.spec_version);
        let recorded = versions.filter(|version| *version < end && self.view.is_recorded(id, *version));
        let named: Vec<u64> =
            recorded.filter_map(|version| Some(self.releases.at(version)?.number)).collect();
        self.releases.earlier.retain(|release| named.contains(&release.number));
    }
}
