//! The releases of a service and their states. docs/releases.md draws the states and gives the rules.

use std::fmt;
use std::sync::Arc;

use crate::{OperatorSettings, Redactable, Route, ServiceSpec};

/// What is stored about the releases of one service.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Releases {
    /// The one that was asked for last.
    pub wanted: Release,
    /// Those that the history of its stack still names, oldest first.
    pub earlier: Vec<Release>,
    /// The number of replicas that was deployed. It holds unless an operator has set another.
    pub replicas: Option<u64>,
    pub settings: OperatorSettings,
    /// What the wanted release changes only when it has succeeded.
    pub deferred: Option<Deferred>,
    /// The slots whose data a release has opened that was superseded before its verdict.
    pub interrupted: Vec<OpenedData>,
}

/// The data of one slot, and the release that may have converted it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct OpenedData {
    pub slot: u32,
    pub spec_version: u64,
}

/// One attempt to give a service other tasks or settings.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Release {
    /// The spec version with which it began. The spec itself never changes: a restart, a rotation or the run of a job
    /// makes a later version of it.
    pub number: u64,
    pub cause: ReleaseCause,
    /// Whether it has more replicas than ran before. Then it has to prove itself even if its tasks are the same.
    pub adds_replicas: bool,
    /// The slots in which it has started on data that it may be converting, and which the proven release may no longer read.
    pub opened_slots: Vec<u32>,
    pub state: ReleaseState,
    /// Why it has failed.
    pub error: Redactable,
    pub run: OneTimeRun,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum ReleaseCause {
    /// A deployment, or the creation or update of one service.
    #[default]
    Update,
    Rollback,
    /// The proven release again, with new tasks.
    Restart,
    /// The proven release again, with another content of a secret.
    Rotation,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum ReleaseState {
    /// It waits for its steps, its dependencies, the verdict on its canary, or a user who has paused or stopped it.
    #[default]
    Waiting,
    /// Its tasks are starting, or are being monitored.
    RollingOut,
    /// It has no replicas, so it cannot be judged yet.
    Idle,
    /// Its tasks fail their first health checks. They are left running, because no release has been better.
    Unhealthy,
    Proven,
    Failed,
    /// Another release came before it was judged.
    Superseded,
}

/// What can happen to a release.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReleaseEvent {
    Blocked,
    Unblocked,
    NothingToRun,
    NeverHealthy,
    Passed,
    Failed,
    Replaced,
}

impl ReleaseState {
    /// The table of transitions.
    #[must_use]
    pub const fn after(self, event: ReleaseEvent) -> Self {
        match (self, event) {
            // A later crash is a fault of the service, and not of its release.
            (Self::Proven | Self::Superseded, _) => self,
            // With no release to return to, the tasks of a failed one are still restarted, and may work later.
            (Self::Failed, ReleaseEvent::Passed) => Self::Proven,
            (Self::Failed, _) => Self::Failed,
            (_, ReleaseEvent::Blocked) => Self::Waiting,
            (_, ReleaseEvent::Unblocked) => Self::RollingOut,
            (_, ReleaseEvent::NothingToRun) => Self::Idle,
            (_, ReleaseEvent::NeverHealthy) => Self::Unhealthy,
            (_, ReleaseEvent::Passed) => Self::Proven,
            (_, ReleaseEvent::Failed) => Self::Failed,
            (_, ReleaseEvent::Replaced) => Self::Superseded,
        }
    }

    /// Whether it has no verdict yet.
    pub const fn is_open(self) -> bool {
        !matches!(self, Self::Proven | Self::Failed | Self::Superseded)
    }
}

/// Keeps a migration or seed from running again when its spec changes as a side effect.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum OneTimeRun {
    /// Tasks are started and replaced as usual.
    #[default]
    None,
    /// The tasks of this release that have a node count, although a secret has changed since.
    Begun,
    /// It has run to its end, and gets no more tasks.
    Finished,
}

/// What stays as it was until a release has succeeded.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Deferred {
    /// Whether the whole deployment of its stack has to succeed.
    pub awaits_stack: bool,
    pub scale_reset: ScaleReset,
    /// The spec whose routes, published ports and schedule were in force before. None if the release has the same.
    pub before: Option<Arc<ServiceSpec>>,
    /// The routes that are served meanwhile, if `before` is set.
    pub routes: Vec<Route>,
}

/// How far a deployment has undone an operator's scaling or stop. They stay stored until it has succeeded.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum ScaleReset {
    #[default]
    None,
    /// The operator's replicas are still in force.
    Pending,
    /// The deployed replicas are in force.
    Applied,
}

impl Releases {
    /// The record of a new service.
    pub fn first(spec: &ServiceSpec) -> Self {
        let mut settings = OperatorSettings::of(spec);
        let replicas = settings.replicas.take();
        Self { wanted: Release { number: 1, ..Release::default() }, replicas, settings, ..Self::default() }
    }

    /// The release that was the wanted one at this spec version. None if its record is not kept.
    pub fn at(&self, spec_version: u64) -> Option<&Release> {
        self.earlier.iter().chain([&self.wanted]).rfind(|release| release.number <= spec_version)
    }

    pub fn scale_reset(&self) -> ScaleReset {
        self.deferred.as_ref().map_or(ScaleReset::None, |deferred| deferred.scale_reset)
    }

    /// The settings that the service's spec shows.
    pub fn settings_in_force(&self) -> OperatorSettings {
        let mut settings = self.settings.clone();
        if self.scale_reset() == ScaleReset::Applied {
            settings.reset_scale();
        }
        settings.replicas = settings.replicas.or(self.replicas);
        settings
    }
}

impl fmt::Display for ReleaseState {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.pad(match self {
            Self::Waiting => "waiting",
            Self::RollingOut => "rolling out",
            Self::Idle => "idle",
            Self::Unhealthy => "unhealthy",
            Self::Proven => "proven",
            Self::Failed => "failed",
            Self::Superseded => "superseded",
        })
    }
}

impl fmt::Display for ReleaseCause {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.pad(match self {
            Self::Update => "update",
            Self::Rollback => "rollback",
            Self::Restart => "restart",
            Self::Rotation => "rotation",
        })
    }
}
