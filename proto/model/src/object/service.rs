//! A service: its current and previous spec, allocated addresses, and update and job state.

use std::net::Ipv4Addr;
use std::sync::Arc;

use crate::{
    Content, JobHistory, Meta, NetworkId, OneTimeRun, OperatorSettings, PortConfig, PreStart, ReleaseState,
    Releases, Route, RunResult, ScaleReset, Schedule, ServiceId, ServiceSpec, TaskId, Timestamp,
    UpdateStatus,
};

/// A service.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Service {
    pub id: ServiceId,
    pub meta: Meta,
    /// The wanted release with the operator's settings, as Docker's API shows it.
    pub spec: Arc<ServiceSpec>,
    /// Number of the current spec, by which tasks refer to it. Every change except scaling adds one.
    pub spec_version: u64,
    /// The release to which a rollback returns.
    pub previous_spec: Option<Arc<ServiceSpec>>,
    /// The last spec version that is known to have served; 0 if none is.
    pub proven: u64,
    pub releases: Box<Releases>,
    /// The store's version before the deployment that has pruned it. It runs until that release has succeeded.
    pub pruned: Option<u64>,
    /// The allocated ports and virtual addresses.
    pub endpoint: ServiceEndpoint,
    /// State of the latest update; none before the first one.
    pub update: Option<Box<UpdateStatus>>,
    /// The current run, if the service is a job that has had one.
    pub job: Option<JobRun>,
    pub runs: Option<Box<JobHistory>>,
    /// The progress of the latest `pre_start` steps; none if there are none to run.
    pub pre_start: Option<Box<PreStart>>,
    /// The names of the routes that serve their maintenance page. This is no part of the spec, so it outlasts a deployment.
    pub paused_routes: Vec<String>,
    /// Tasks that will be moved to other nodes to balance the service again, in this order.
    pub rebalance: Vec<TaskId>,
    /// Its logins by registry, which only `manager/intent/src/services/logins.rs` reads. Empty if there are none.
    pub registry_login: Content,
}

impl Service {
    /// The image that managers pull in advance: that of a scheduled job, whose login may expire before it runs.
    pub fn prefetched_image(&self) -> Option<&str> {
        let container = &self.spec.task.container;
        let needs_login = !self.registry_login.0.is_empty() && container.pull != crate::PullPolicy::Never;
        (self.spec.schedule.is_some() && needs_login).then_some(&container.image)
    }

    /// Creates a service, and the release that its tasks will refer to.
    #[must_use]
    pub fn new(id: ServiceId, spec: Arc<ServiceSpec>, now: Timestamp) -> (Self, ServiceRelease) {
        let job = JobRun { iteration: 0, since_spec_version: 1, started_at: now };
        let service = Self {
            id,
            meta: Meta::default(),
            spec: Arc::clone(&spec),
            spec_version: 1,
            previous_spec: None,
            endpoint: ServiceEndpoint::default(),
            update: None,
            job: (spec.mode.is_job() && spec.schedule.is_none()).then_some(job),
            runs: spec.schedule.as_ref().map(|_| Box::default()),
            pre_start: steps_of(&spec, 1, true),
            paused_routes: Vec::new(),
            releases: Box::new(Releases::first(&spec)),
            proven: 0,
            pruned: None,
            rebalance: Vec::new(),
            registry_login: Content::default(),
        };
        (service, ServiceRelease { service: id, spec_version: 1, meta: Meta::default(), spec })
    }

    /// The spec whose routes, ports and schedule stay in force until the wanted release has succeeded, if they differ.
    pub fn spec_before(&self) -> Option<&Arc<ServiceSpec>> {
        self.releases.deferred.as_ref()?.before.as_ref()
    }

    /// Its spec as it will be when the deployment that is under way has succeeded.
    pub fn spec_after_success(&self) -> ServiceSpec {
        let spec = ServiceSpec::clone(&self.spec);
        let releases = &self.releases;
        if releases.scale_reset() != ScaleReset::Pending {
            return spec;
        }
        OperatorSettings { replicas: releases.replicas, stopped: None, ..releases.settings.clone() }
            .apply(spec)
    }

    /// The routes that proxies serve.
    pub fn served_routes(&self) -> &[Route] {
        match &self.releases.deferred {
            Some(deferred) if deferred.before.is_some() => &deferred.routes,
            _ => &self.spec.routes,
        }
    }

    /// The routes that it has a claim to: those that are served, and those that the wanted release will add.
    pub fn routes(&self) -> impl Iterator<Item = &Route> {
        let served = self.served_routes();
        let wanted = if self.spec_before().is_some() { &self.spec.routes[..] } else { &[] };
        served
            .iter()
            .chain(wanted.iter().filter(|route| !served.iter().any(|other| other.has_same_name(route))))
    }

    pub fn has_routes(&self) -> bool {
        self.routes().next().is_some()
    }

    /// Whether proxies send requests to its tasks, or will.
    pub fn is_proxied(&self) -> bool {
        self.spec.is_proxied() || self.served_routes().iter().any(Route::forwards)
    }

    /// The schedule in force.
    pub fn schedule(&self) -> Option<&Schedule> {
        let wanted = self.spec.schedule.as_deref()?;
        Some(self.spec_before().and_then(|before| before.schedule.as_deref()).unwrap_or(wanted))
    }

    /// Whether its wanted release may take over a route or port that another service still serves.
    pub fn may_take_over(&self) -> bool {
        self.releases.wanted.state == ReleaseState::Proven
    }

    /// Whether it is a migration or seed that has run, and is not to run again.
    pub fn is_finished(&self) -> bool {
        self.releases.wanted.run == OneTimeRun::Finished
    }

    /// Whether this spec version may take the place of the wanted one: it is proven, or a slot's data needs it.
    pub fn may_stand_in(&self, spec_version: u64) -> bool {
        let mut interrupted = self.releases.interrupted.iter();
        spec_version == self.proven || interrupted.any(|opened| opened.spec_version == spec_version)
    }

    /// Whether an update or rollback is running or paused.
    pub fn has_open_update(&self) -> bool {
        self.update.as_ref().is_some_and(|update| update.state.is_running() || update.state.is_paused())
    }

    /// The `pre_start` steps for which the tasks of its release wait, if they have not succeeded.
    pub fn awaited_steps(&self) -> Option<&PreStart> {
        self.pre_start.as_deref().filter(|steps| steps.holds_tasks && !steps.has_succeeded())
    }

    /// The service with a new spec, and the release that its tasks will refer to. The old spec is kept as
    /// the previous one, and a running update ends. If the tasks of a job without a schedule change, the job runs
    /// again from the start.
    #[must_use]
    pub fn with_spec(&self, spec: Arc<ServiceSpec>, now: Timestamp) -> (Self, ServiceRelease) {
        let spec_version = self.spec_version + 1;
        let needs_new_run = spec.task != self.spec.task || self.spec.schedule.is_some();
        let mut job = self.job;
        let mut runs = self.runs.clone();
        if spec.mode.is_job() && spec.schedule.is_none() && needs_new_run {
            job = Some(self.next_run(now));
            if let Some(runs) = &mut runs {
                runs.end_run(RunResult::Replaced, "the job was changed".into(), now);
            }
        }
        let previous_spec = Some(Arc::clone(&self.spec));
        let pre_start = self.steps_for(&spec);
        Self { spec, spec_version, previous_spec, update: None, job, runs, pre_start, ..self.clone() }
            .with_release()
    }

    /// Whether it is a job that gets no tasks, because its run is recorded as ended or its schedule has not started one.
    pub fn is_between_runs(&self) -> bool {
        if let Some(job) = self.job
            && let Some(run) = self.runs.as_ref().and_then(|runs| runs.last_run())
            && run.since_spec_version == job.since_spec_version
        {
            return run.result != RunResult::Running;
        }
        self.spec.schedule.is_some()
    }

    /// Whether its new version is a canary that has not been promoted.
    pub fn is_on_trial(&self) -> bool {
        self.update.as_ref().is_some_and(|update| update.is_trial())
    }

    /// Its `pre_start` steps, if one of them has failed.
    pub fn failed_steps(&self) -> Option<&PreStart> {
        self.pre_start.as_deref().filter(|steps| steps.failure.is_some())
    }

    /// The run that begins with the next spec version.
    pub fn next_run(&self, now: Timestamp) -> JobRun {
        let iteration = self.job.map_or(0, |run| run.iteration + 1);
        JobRun { iteration, since_spec_version: self.spec_version + 1, started_at: now }
    }

    /// The progress of the `pre_start` steps under the next spec. They start over if the container or the steps
    /// have changed, and after a failure. A restart, or a change of placement or resources, does not repeat them.
    fn steps_for(&self, spec: &ServiceSpec) -> Option<Box<PreStart>> {
        let container_changed = spec.task.container != self.spec.task.container;
        if !container_changed && spec.pre_start == self.spec.pre_start && self.failed_steps().is_none() {
            return self.pre_start.clone();
        }
        let was_held = self.awaited_steps().is_some();
        let holds_tasks = container_changed || was_held || spec.task != self.spec.task;
        steps_of(spec, self.spec_version + 1, holds_tasks)
    }

    fn with_release(self) -> (Self, ServiceRelease) {
        let release = ServiceRelease {
            service: self.id,
            spec_version: self.spec_version,
            meta: Meta::default(),
            spec: Arc::clone(&self.spec),
        };
        (self, release)
    }
}

fn steps_of(spec: &ServiceSpec, version: u64, holds_tasks: bool) -> Option<Box<PreStart>> {
    let steps = u32::try_from(spec.pre_start.len()).ok().filter(|steps| *steps > 0)?;
    Some(Box::new(PreStart { version, steps, holds_tasks, ..PreStart::default() }))
}

/// One run of a job, from the start of its tasks until all have completed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct JobRun {
    /// Number of the run, from 0.
    pub iteration: u64,
    /// The spec version with which this run began. Tasks of older specs belong to earlier runs.
    pub since_spec_version: u64,
    /// When the run was requested.
    pub started_at: Timestamp,
}

/// The allocated ports and addresses of a service.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct ServiceEndpoint {
    /// The spec version for which this was allocated. If the service's version is higher, it must be
    /// allocated again.
    pub spec_version: u64,
    /// The published ports, including the dynamically chosen ones.
    pub ports: Vec<PortConfig>,
    /// The virtual address on each network.
    pub vips: Vec<(NetworkId, Ipv4Addr)>,
    /// Why something could not be allocated; empty if nothing is missing.
    pub error: String,
}

impl ServiceEndpoint {
    /// The virtual address on a network.
    pub fn vip(&self, network: NetworkId) -> Option<Ipv4Addr> {
        self.vips.iter().find(|(id, _)| *id == network).map(|(_, address)| *address)
    }
}

/// A spec that tasks still refer to. It is stored once for all of them.
#[derive(Clone, Debug, PartialEq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct ServiceRelease {
    /// The service, which may have been removed.
    pub service: ServiceId,
    /// The service's `spec_version` for this spec.
    pub spec_version: u64,
    pub meta: Meta,
    /// The spec. Its number of replicas may be outdated.
    pub spec: Arc<ServiceSpec>,
}
