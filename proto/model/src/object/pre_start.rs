//! How far the `pre_start` steps of a service's version have come.

use crate::{Redactable, TaskError, UpdateFailure, limits};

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

    /// Why tasks cannot start; none if all steps have succeeded.
    pub fn obstacle(&self) -> Option<TaskError> {
        let step = self.done.saturating_add(1);
        let steps = self.steps;
        match &self.failure {
            Some(failure) => {
                Some(TaskError::StepFailed { step, steps, error: Redactable::of(&failure.error) })
            }
            None => self.is_running().then_some(TaskError::WaitingForStep { step, steps }),
        }
    }

    /// How far the steps have come, for users.
    pub fn summary(&self) -> Redactable {
        match self.obstacle() {
            Some(obstacle) => Redactable::of(&obstacle),
            None => "the pre_start steps have succeeded".into(),
        }
    }
}
