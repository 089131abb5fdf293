//! Validation of schedules and `pre_start` steps.

use super::container::validate_container;
use crate::{Invalid, ServiceId, ServiceSpec, Ticks, Timestamp, limits};

pub(super) fn validate_schedule(spec: &ServiceSpec) -> Result<(), Invalid> {
    let Some(schedule) = &spec.schedule else { return Ok(()) };
    if !spec.mode.is_job() {
        return Err(Invalid::new(
            "schedule",
            "only a job can have a schedule: set the mode to replicated-job or global-job",
        ));
    }
    let ticks = Ticks::of(schedule).map_err(|error| error.within("schedule"))?;
    if ticks.after(Timestamp::NEVER).is_none() {
        return Err(Invalid::new(
            "schedule.cron",
            format!("'{}' names a day that does not exist", schedule.cron),
        ));
    }
    if schedule.timeout.is_some_and(|timeout| timeout.is_zero()) {
        return Err(Invalid::new(
            "schedule.timeout",
            "it must be more than 0: leave it out for no time limit",
        ));
    }
    Ok(())
}

pub(super) fn validate_steps(spec: &ServiceSpec) -> Result<(), Invalid> {
    if spec.pre_start.len() > limits::STEPS_MAX {
        return Err(Invalid::new(
            "pre_start",
            format!("a service can have at most {} steps", limits::STEPS_MAX),
        ));
    }
    for (index, step) in spec.pre_start.iter().enumerate() {
        let wrong = |reason: &str| Invalid::new("pre_start", format!("step {}: {reason}", index + 1));
        if step.command.is_empty() && step.entrypoint.is_empty() && step.image.is_empty() {
            return Err(wrong("it needs a command or an image"));
        }
        if step.timeout.is_some_and(|timeout| timeout.is_zero()) {
            return Err(wrong("its timeout must be more than 0"));
        }
        let step_spec = spec.spec_for_step(ServiceId::new(0), step);
        validate_container(&step_spec.task.container, Some(&spec.labels))
            .map_err(|error| wrong(&error.to_string()))?;
    }
    Ok(())
}

impl ServiceSpec {
    /// Checks what the command of a spec from [`Self::spec_for_one_off`] can have changed.
    ///
    /// # Errors
    /// If its container is invalid.
    pub fn validate_one_off(&self) -> Result<(), Invalid> {
        validate_container(&self.task.container, Some(&self.labels))
    }
}
