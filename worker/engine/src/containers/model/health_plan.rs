//! A container's health check: the program, its interval, timeout and retries. Does no I/O.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use skep_image::Healthcheck;
use skep_keeper::config::ProcessConfig;
use skep_model::limits;

/// A container's health check with everything filled in.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HealthPlan {
    /// The program to run.
    pub process: ProcessConfig,
    /// Time between the end of one check and the start of the next.
    pub interval: Duration,
    /// A check that takes longer has failed.
    pub timeout: Duration,
    /// Failures in a row that make the container unhealthy.
    pub retries: u32,
    /// Time after the container's start in which failures do not count.
    pub start_period: Duration,
    /// Interval within the start period, until the first success.
    pub start_interval: Duration,
}

impl HealthPlan {
    /// Fills the values that are missing with defaults.
    pub(crate) fn new(process: ProcessConfig, check: &Healthcheck) -> Self {
        let time = |nanos: u64, default| if nanos == 0 { default } else { Duration::from_nanos(nanos) };
        Self {
            process,
            interval: time(check.interval, limits::HEALTH_INTERVAL_DEFAULT),
            timeout: time(check.timeout, limits::HEALTH_TIMEOUT_DEFAULT),
            retries: if check.retries == 0 { limits::HEALTH_RETRIES_DEFAULT } else { check.retries },
            start_period: Duration::from_nanos(check.start_period),
            start_interval: time(check.start_interval, limits::HEALTH_START_INTERVAL_DEFAULT),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::containers::model::health::HealthStatus;

    #[test]
    fn what_nobody_says_is_the_default() {
        let plan = HealthPlan::new(ProcessConfig::default(), &Healthcheck::default());
        assert_eq!((plan.interval, plan.timeout), (Duration::from_secs(30), Duration::from_secs(30)));
        assert_eq!((plan.retries, plan.start_period), (3, Duration::ZERO));
        assert_eq!(plan.start_interval, Duration::from_secs(5));
    }

    #[test]
    fn checks_are_closer_together_until_the_start_is_over() {
        let plan = HealthPlan {
            interval: Duration::from_secs(30),
            start_interval: Duration::from_secs(2),
            start_period: Duration::from_secs(60),
            ..HealthPlan::default()
        };
        let pause = |status, runs| plan.pause(status, Duration::from_secs(runs)).as_secs();
        assert_eq!(pause(HealthStatus::Starting, 0), 2);
        assert_eq!(pause(HealthStatus::Starting, 60), 30);
        assert_eq!(pause(HealthStatus::Healthy, 1), 30);
    }
}
