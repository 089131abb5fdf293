//! What users' commands do to the releases of a service.

use std::sync::Arc;

use skep_model::{
    JobHistory, OneTimeRun, OperatorSettings, Redactable, ReleaseCause, ReleaseEvent, ReleaseState,
    RunResult, ScaleReset, Service, ServiceMode, ServiceRelease, ServiceSpec, Timestamp, UpdateFailure,
    UpdateState, UpdateStatus,
};
use skep_store::View;

use super::exposure::has_same_exposure;
use super::fallback::stand_in;
use super::one_time::{has_finished, is_migration, runs_once};
use super::restrictions::keep_restrictions;
use super::rotations::is_same_release;
use super::transition::Transition;
use crate::orchestration::runs::current_run;

/// What a deployment does to its stack as a whole.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DeployKind {
    /// Some service gets a release that has yet to be proven.
    Release,
    /// It at most starts and scales what has been deployed, so that there is no success to wait for.
    Unchanged,
}

/// Whether a rotation runs the `pre_start` steps, which may need the new secret.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum PreStartSteps {
    #[default]
    Run,
    Skip,
}

impl<'v> Transition<'v> {
    /// Updates one service to a spec in Docker's form. Unless that only scales it, a release that has failed is tried again.
    pub fn to(view: &'v View, service: &'v Service, spec: ServiceSpec, now: Timestamp) -> Self {
        let mut change = Self::new(view, service, now);
        let only_settings = spec.equals_apart_from_settings(&service.spec);
        let is_forced = spec.task.force_update != service.spec.task.force_update;
        if only_settings && !is_forced && spec != *service.spec {
            change.take_settings(&spec);
            change.scale(&spec);
            return change;
        }
        // Only a file drops the label along with other changes, so this is `docker stack deploy`.
        let lifts_stop = OperatorSettings::of(&service.spec).stopped.is_some()
            && OperatorSettings::of(&spec).stopped.is_none();
        if lifts_stop && !only_settings {
            change.deploy_replicas(&spec, DeployKind::Release);
        } else {
            change.take_settings(&spec);
        }
        let cause = if only_settings { change.releases.wanted.cause } else { ReleaseCause::Update };
        change.begin(spec, cause);
        if only_settings && change.next.proven == service.spec_version {
            change.releases.wanted.cause = ReleaseCause::Restart;
        }
        change.defer_exposure();
        // What a failed deployment has left undone is not done by an update that is about something else.
        let is_left_by_deployment =
            service.spec_before().is_some() && has_same_exposure(&change.next.spec, &service.spec);
        if !only_settings && !is_left_by_deployment {
            change.releases.deferred.get_or_insert_default().awaits_stack = false;
        }
        change
    }

    /// Gives a service the spec from its stack's file. A release that has failed is tried again, and a paused one goes on.
    pub fn deploy(
        view: &'v View,
        service: &'v Service,
        spec: ServiceSpec,
        kind: DeployKind,
        now: Timestamp,
    ) -> Self {
        let mut change = Self::new(view, service, now);
        change.deploy_replicas(&spec, kind);
        change.releases.settings.suspended = OperatorSettings::of(&spec).suspended;
        let state = change.releases.wanted.state;
        let is_other = !spec.equals_apart_from_settings(&service.spec)
            || spec.task.force_update != service.spec.task.force_update;
        let adds_replicas = spec.mode.replicas() > service.spec.mode.replicas() && !state.is_open();
        let rescales_job = spec.mode.is_job() && spec.mode != service.spec.mode;
        if is_other || adds_replicas || rescales_job || state == ReleaseState::Failed {
            let is_started = !is_other && service.spec.mode.replicas() == Some(0);
            change.begin(spec, ReleaseCause::Update);
            change.defer_exposure();
            if is_started {
                change.next.previous_spec.clone_from(&service.previous_spec);
            }
        } else if spec != *service.spec {
            change.scale(&spec);
        } else if let Some(update) = &mut change.next.update {
            update.held = false;
        }
        change.releases.deferred.get_or_insert_default().awaits_stack = true;
        change
    }

    /// Returns to an earlier release, whose routes, ports and schedule apply at once. Its `pre_start` steps do not run
    /// again: they would not undo those of the newer one.
    pub fn back(
        view: &'v View,
        service: &'v Service,
        spec: ServiceSpec,
        message: Redactable,
        now: Timestamp,
    ) -> Self {
        let mut change = Self::new(view, service, now);
        change.roll_back(spec, message);
        if is_migration(view, &service.spec) {
            change.mark_finished();
        }
        change
    }

    /// The same, because the wanted release has failed.
    pub fn back_after(
        view: &'v View,
        service: &'v Service,
        spec: ServiceSpec,
        (message, failure): (Redactable, UpdateFailure),
        now: Timestamp,
    ) -> Self {
        let mut change = Self::new(view, service, now);
        change.advance(
            ReleaseEvent::Failed,
            Redactable::of(&failure.error).after("its update was rolled back: "),
        );
        change.roll_back(spec, message);
        if let Some(update) = &mut change.next.update {
            // A failure during the rollback replaces it.
            update.first_failure = Some(Box::new(failure));
        }
        if runs_once(view, service) {
            change.mark_finished();
        }
        change
    }

    /// Replaces the tasks of the release that runs. A release that waits or has failed stays so.
    pub fn restart(view: &'v View, service: &'v Service, now: Timestamp) -> Self {
        let mut change = Self::new(view, service, now);
        // A rollback may have lowered the counter below that of tasks which still run.
        let counts = view.service_releases(service.id).map(|release| release.spec.task.force_update);
        let restarts = counts.max().unwrap_or_default().wrapping_add(1);
        change.releases.settings.restarts = restarts;
        change.restart_or_rotate(ReleaseCause::Restart, &|spec| spec.task.force_update = restarts);
        change.next.pre_start.clone_from(&service.pre_start);
        change
    }

    /// Gives the release that runs another content of a secret. A release that waits or has failed stays so, but a rotation
    /// that has failed is tried again.
    pub fn rotate(
        view: &'v View,
        service: &'v Service,
        repoint: &dyn Fn(&mut ServiceSpec),
        steps: PreStartSteps,
        now: Timestamp,
    ) -> Self {
        let mut change = Self::new(view, service, now);
        if runs_once(view, service) && !service.spec.mode.is_global() {
            let is_finished = has_finished(view, service);
            change.releases.wanted.run = if is_finished { OneTimeRun::Finished } else { OneTimeRun::Begun };
            change.next.proven = 0;
            if !service.has_open_update() {
                change.next.update = None;
            }
            change.next.spec = Arc::new(edited(&service.spec, repoint));
            change.add_version(Arc::clone(&change.next.spec));
            return change;
        }
        // Only the steps of a rotation can be skipped, never the migrations of a release.
        let awaits_migrations =
            service.awaited_steps().is_some() && change.releases.wanted.cause != ReleaseCause::Rotation;
        change.restart_or_rotate(ReleaseCause::Rotation, repoint);
        if steps == PreStartSteps::Skip && !awaits_migrations {
            change.next.pre_start = None;
        }
        change
    }

    /// Starts another run of a job: of its proven release, while the wanted one waits or has failed.
    pub(crate) fn run_job(view: &'v View, service: &'v Service, runs: JobHistory, now: Timestamp) -> Self {
        let mut change = Self::new(view, service, now);
        change.next.job = Some(service.next_run(now));
        change.next.runs = Some(Box::new(runs));
        change.releases.wanted.run = OneTimeRun::None;
        // A run is known by its spec version.
        if let Some(proven) = stand_in(view, service) {
            change.next.proven = change.add_version(Arc::clone(&proven.spec));
        }
        let version = change.add_version(Arc::clone(&service.spec));
        if service.proven == service.spec_version {
            change.next.proven = version;
        }
        change
    }

    /// Makes an earlier spec the wanted release, and starts the rolling update that leads back to it.
    pub(crate) fn roll_back(&mut self, spec: ServiceSpec, message: Redactable) {
        let old = self.before;
        // A rollback that only undoes a scaling must not skip pending migrations.
        let steps = if spec.equals_apart_from_settings(&old.spec) { old.pre_start.clone() } else { None };
        self.take_settings(&spec);
        let proven = self.view.release(old.id, self.next.proven);
        let returns_to_proven = proven.is_some_and(|proven| {
            let mut restricted = [ServiceSpec::clone(&proven.spec)];
            keep_restrictions(&[&spec], &mut restricted);
            is_same_release(self.view, &restricted[0], &spec)
        });
        let is_still_deferred = old.spec_before().is_some() && returns_to_proven;
        self.begin(spec, ReleaseCause::Rollback);
        if is_still_deferred {
            // The release was proven, but its deployment may have failed.
            self.defer_exposure();
            self.set_scale_reset(ScaleReset::None);
        } else {
            self.releases.deferred = None;
        }
        self.next.pre_start = steps;
        // Jobs have no rolling updates.
        if !old.spec.mode.is_job() {
            let state = UpdateState::RollbackStarted;
            let rollback = UpdateStatus { state, started_at: self.now, message, ..UpdateStatus::default() };
            self.next.update = Some(Box::new(rollback));
        }
    }

    /// Prunes the service, and takes its replicas, routes and ports at once. A step that is at work goes on.
    pub(crate) fn withdraw(&mut self) {
        let mut spec = ServiceSpec::clone(&self.before.spec);
        spec.routes.clear();
        spec.endpoint.ports.clear();
        if let ServiceMode::Replicated { replicas } = &mut spec.mode {
            *replicas = 0;
            self.releases.replicas = Some(0);
        }
        self.roll_back(spec, "the service is removed when its pre_start step has ended".into());
        // Its spec has never run, so it must not stand in if a deployment brings the service back.
        self.judge_as_new();
        self.next.pre_start.clone_from(&self.before.pre_start);
        self.next.pruned = self.before.pruned.or(Some(self.view.version()));
    }

    /// Keeps a rollback from running a migration or seed again.
    pub(crate) fn mark_finished(&mut self) {
        let old = self.before;
        if old.spec.mode.is_global() {
            return;
        }
        self.releases.wanted.run = OneTimeRun::Finished;
        self.next.proven = 0;
        if let Some(update) = &mut self.next.update {
            update.state = UpdateState::RollbackCompleted;
            update.completed_at = Some(self.now);
        }
        if old.spec.mode.is_job() {
            let mut runs = old.runs.clone().unwrap_or_default();
            if let Some(run) = current_run(self.view, old) {
                runs.add(run);
            }
            runs.end_run(RunResult::Replaced, "the job was rolled back".into(), self.now);
            self.next.job = old.job;
            self.next.runs = Some(runs);
        }
    }

    /// Treats a rollback to a revision that has never succeeded as an update: it waits for its dependencies, and stands in
    /// for no other release before it is proven.
    pub(crate) fn judge_as_new(&mut self) {
        self.releases.wanted.cause = ReleaseCause::Update;
    }

    /// Sets the number of replicas that holds unless an operator has set another.
    pub(crate) fn set_deployed_replicas(&mut self, replicas: Option<u64>) {
        self.releases.replicas = replicas;
    }

    /// Keeps `service rollback` from returning to a release whose deployment has failed.
    pub(crate) fn forget_previous_spec(&mut self) {
        self.next.previous_spec = None;
    }

    /// Applies a restart or a rotation.
    fn restart_or_rotate(&mut self, cause: ReleaseCause, edit: &dyn Fn(&mut ServiceSpec)) {
        let Self { view, before: old, .. } = *self;
        let wanted = edited(&old.spec, edit);
        let retries_rotation = cause == ReleaseCause::Rotation && self.releases.wanted.cause == cause;
        let is_apart = |proven: &&Arc<ServiceRelease>| {
            (old.awaited_steps().is_some() && !retries_rotation)
                || old.is_on_trial()
                || !is_same_release(view, &proven.spec, &old.spec)
        };
        if let Some(proven) = view.release(old.id, self.next.proven).filter(is_apart) {
            // Two releases are in play, and each gets the change.
            self.next.proven = self.add_version(Arc::new(edited(&proven.spec, edit)));
            self.edit_data_owners(edit);
            self.next.spec = Arc::new(wanted);
            self.add_version(Arc::clone(&self.next.spec));
            if !old.has_open_update() {
                self.next.update = None;
            }
            return;
        }
        // A restart of a rotation that is not proven is still that rotation.
        let is_rotating = self.releases.wanted.cause == ReleaseCause::Rotation
            && self.releases.wanted.state != ReleaseState::Proven;
        let cause = if is_rotating { ReleaseCause::Rotation } else { cause };
        if self.releases.wanted.state.is_open() {
            // Whoever waits for this release goes on waiting for it.
            self.replace_spec(wanted);
            self.releases.wanted.run = OneTimeRun::None;
        } else {
            self.begin(wanted, ReleaseCause::Update);
        }
        // Without a proven release, this is still the first attempt at one.
        if self.next.proven != 0 {
            self.releases.wanted.cause = cause;
        }
    }

    /// Notes what an operator has set in a spec that was read and sent back.
    fn take_settings(&mut self, sent: &ServiceSpec) {
        let shown = OperatorSettings::of(&self.before.spec);
        let sent = OperatorSettings::of(sent);
        if sent.replicas != shown.replicas || sent.stopped != shown.stopped {
            self.releases.settings.replicas =
                if sent.replicas == self.releases.replicas { None } else { sent.replicas };
            self.releases.settings.stopped = sent.stopped;
            // The later command wins over a deployment that is under way.
            self.set_scale_reset(ScaleReset::None);
        }
        self.releases.settings.suspended = sent.suspended;
    }

    /// Takes the replicas from a file. An operator's scaling or stop ends only when the deployment has succeeded.
    fn deploy_replicas(&mut self, spec: &ServiceSpec, kind: DeployKind) {
        let file = OperatorSettings::of(spec);
        // The new version may be unable to run in more replicas than its file says.
        let needs_fewer = file.replicas < self.before.spec.mode.replicas()
            && (file.replicas != self.releases.replicas || spec.static_addresses().next().is_some());
        self.releases.replicas = file.replicas;
        let can_wait = kind == DeployKind::Release && file.stopped.is_none();
        if !can_wait || !self.releases.settings.has_scale() {
            self.releases.settings.replicas = None;
            self.releases.settings.stopped = file.stopped;
            self.set_scale_reset(ScaleReset::None);
        } else if needs_fewer {
            self.set_scale_reset(ScaleReset::Applied);
        } else if self.releases.scale_reset() == ScaleReset::None {
            self.set_scale_reset(ScaleReset::Pending);
        }
    }

    /// Scaling makes no release, and an update that is not over goes on.
    fn scale(&mut self, spec: &ServiceSpec) {
        let old = self.before;
        // No rollback is to stop it again.
        if old.spec.mode.replicas() != Some(0) {
            self.next.previous_spec = self.previous_spec_for(spec);
        }
        // A stop completes a rollback, a restart or a rotation: no task from before it is left.
        let is_completed = |update: &UpdateStatus| {
            let is_operation =
                self.releases.wanted.cause != ReleaseCause::Update && update.state.is_running();
            spec.mode.replicas() == Some(0) && (update.state.is_rollback() || is_operation)
        };
        // Docker's client takes any update that has ended for the result of its own command.
        self.next.update.take_if(|update| !old.has_open_update() || is_completed(update));
        if old.is_finished() {
            self.releases.wanted.run = OneTimeRun::None;
        }
    }
}

fn edited(spec: &ServiceSpec, edit: &dyn Fn(&mut ServiceSpec)) -> ServiceSpec {
    let mut spec = spec.clone();
    edit(&mut spec);
    spec
}
