//! How far the `pre_start` steps of a service's version have come.

use crate::{UpdateFailure, limits};

/// The progress of the steps of one version.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct PreStart {
    /// The spec version that asked for them.
    pub version: u64,
    /// Number of steps.
    pub steps: u32,
    /// Number of steps that have succeeded.
    pub done: u32,
    /// Whether tasks of this and later versions wait for them. Not if only the steps have changed.
    pub holds_tasks: bool,
    /// Why the next step has failed.
    pub failure: Option<Box<UpdateFailure>>,
}

impl PreStart {
    pub fn has_succeeded(&self) -> bool {
        self.done >= self.steps
    }

    /// Whether a step runs or is to run.
    pub fn is_running(&self) -> bool {
        !self.has_succeeded() && self.failure.is_none()
    }

    /// The spec version that the task of this step has, counted from 0.
    pub fn version_of(&self, step: u32) -> u64 {
        self.version.saturating_mul(limits::STEPS_MAX as u64).saturating_add(step.into())
    }
}

impl std::fmt::Display for PreStart {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let (step, steps) = (self.done.saturating_add(1), self.steps);
        match &self.failure {
            Some(failure) => write!(out, "pre_start step {step} of {steps} failed: {}", failure.error),
            None if self.has_succeeded() => write!(out, "the pre_start steps have succeeded"),
            None => write!(out, "waiting for pre_start step {step} of {steps}"),
        }
    }
}
