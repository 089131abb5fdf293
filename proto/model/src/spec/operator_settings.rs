//! What an operator sets on a service, apart from its releases. Docker's API shows it as part of the spec.

use crate::{ServiceMode, ServiceSpec};

/// The label of a stopped service, with the number of replicas that it had. A job's schedule rests while it has this label.
pub const STOPPED_LABEL: &str = "skep.stopped-replicas";
/// The label of a job whose schedule an operator has suspended. Unlike a stop, that outlasts deployments.
pub const SUSPENDED_LABEL: &str = "skep.suspended";

/// Rotations are not here but with their secret, because they concern all services that use it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct OperatorSettings {
    /// The replicas of a service, or the tasks of each scheduled run. With none, those of the release hold.
    pub replicas: Option<u64>,
    /// The value of [`STOPPED_LABEL`].
    pub stopped: Option<String>,
    /// The value of [`SUSPENDED_LABEL`].
    pub suspended: Option<String>,
    /// Docker's `ForceUpdate`.
    pub restarts: u64,
}

impl OperatorSettings {
    /// The settings that a spec in Docker's form has.
    pub fn of(spec: &ServiceSpec) -> Self {
        let mut settings = Self { restarts: spec.task.force_update, ..Self::default() };
        if can_be_stopped(spec) {
            settings.replicas = spec.mode.replicas();
            settings.stopped = spec.labels.get(STOPPED_LABEL).cloned();
        }
        if spec.schedule.is_some() {
            settings.suspended = spec.labels.get(SUSPENDED_LABEL).cloned();
        }
        settings
    }

    /// Composes Docker's form from a release's spec and these settings.
    pub fn apply(&self, mut spec: ServiceSpec) -> ServiceSpec {
        spec.task.force_update = self.restarts;
        if can_be_stopped(&spec) {
            set_label(&mut spec, STOPPED_LABEL, self.stopped.as_ref());
            if let ServiceMode::Replicated { replicas: count }
            | ServiceMode::ReplicatedJob { total_completions: count, .. } = &mut spec.mode
            {
                *count = self.replicas.unwrap_or(*count);
            }
        }
        if spec.schedule.is_some() {
            set_label(&mut spec, SUSPENDED_LABEL, self.suspended.as_ref());
        }
        spec
    }

    /// Whether an operator has scaled or stopped the service.
    pub fn has_scale(&self) -> bool {
        self.replicas.is_some() || self.stopped.is_some()
    }

    pub fn reset_scale(&mut self) {
        self.replicas = None;
        self.stopped = None;
    }
}

impl ServiceSpec {
    /// Whether both differ at most by [`OperatorSettings`].
    pub fn equals_apart_from_settings(&self, other: &Self) -> bool {
        OperatorSettings::of(other).apply(self.clone()) == *other
    }

    /// Whether it has a schedule that starts no runs at present.
    pub fn is_suspended(&self) -> bool {
        let is_labelled =
            self.labels.contains_key(STOPPED_LABEL) || self.labels.contains_key(SUSPENDED_LABEL);
        self.schedule.is_some() && (self.mode.is_suspended_job() || is_labelled)
    }
}

fn can_be_stopped(spec: &ServiceSpec) -> bool {
    matches!(spec.mode, ServiceMode::Replicated { .. }) || spec.schedule.is_some()
}

fn set_label(spec: &mut ServiceSpec, key: &str, value: Option<&String>) {
    match value {
        Some(value) => spec.labels.insert(key.into(), value.clone()),
        None => spec.labels.remove(key),
    };
}
