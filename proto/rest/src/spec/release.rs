//! Schedules and `pre_start` steps. Docker does not have them.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use skep_model as model;

use super::nanos;
use crate::Unsupported;

/// When a job runs.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Schedule {
    /// The five fields of a crontab line, a word like `@daily`, or `@every 10m`.
    pub cron: String,
    /// The IANA name of a time zone; UTC if empty.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub zone: String,
    /// `skip`, which is the default, `wait` or `replace`.
    pub overlap: String,
    /// How late a run may start, in nanoseconds.
    pub catch_up: Option<u64>,
    /// The time limit of a run, in nanoseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timeout: Option<u64>,
}

/// A command that runs once for each new version, before its tasks. What it does not set is the service's.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Step {
    /// Replaces the entrypoint, as in a container's spec.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub command: Vec<String>,
    /// The command; the image's if empty.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub args: Vec<String>,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub image: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub user: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub dir: String,
    /// `NAME=value`, in addition to the service's variables.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub env: Vec<String>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub privileged: bool,
    /// Its time limit, in nanoseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timeout: Option<u64>,
}

/// When the deployment of a stack has failed, and what happens then.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ReleasePolicy {
    /// `pause`, which is the default, or `rollback` for the whole stack.
    pub on_failure: String,
    /// The time limit of the deployment, in nanoseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timeout: Option<u64>,
}

impl From<&model::Schedule> for Schedule {
    fn from(schedule: &model::Schedule) -> Self {
        Self {
            cron: schedule.cron.clone(),
            zone: schedule.zone.clone(),
            overlap: schedule.overlap.to_string(),
            catch_up: Some(nanos(schedule.catch_up)),
            timeout: schedule.timeout.map(nanos),
        }
    }
}

impl TryFrom<Schedule> for model::Schedule {
    type Error = Unsupported;

    fn try_from(schedule: Schedule) -> Result<Self, Unsupported> {
        let overlap =
            Some(schedule.overlap).filter(|word| !word.is_empty()).map(|word| word.parse()).transpose();
        Ok(Self {
            cron: schedule.cron,
            zone: schedule.zone,
            overlap: overlap
                .map_err(|error| Unsupported::value("Schedule.Overlap", error))?
                .unwrap_or_default(),
            catch_up: schedule.catch_up.map_or(model::limits::CATCH_UP_DEFAULT, Duration::from_nanos),
            timeout: schedule.timeout.map(Duration::from_nanos),
        })
    }
}

impl From<&model::PreStartStep> for Step {
    fn from(step: &model::PreStartStep) -> Self {
        let model::PreStartStep {
            command,
            entrypoint,
            image,
            user,
            working_directory,
            environment,
            privileged,
            timeout,
        } = step.clone();
        let timeout = timeout.map(nanos);
        Self {
            command: entrypoint,
            args: command,
            image,
            user,
            dir: working_directory,
            env: environment,
            privileged,
            timeout,
        }
    }
}

impl From<Step> for model::PreStartStep {
    fn from(step: Step) -> Self {
        let Step { command, args, image, user, dir, env, privileged, timeout } = step;
        let timeout = timeout.map(Duration::from_nanos);
        Self {
            command: args,
            entrypoint: command,
            image,
            user,
            working_directory: dir,
            environment: env,
            privileged,
            timeout,
        }
    }
}

impl From<model::ReleasePolicy> for ReleasePolicy {
    fn from(policy: model::ReleasePolicy) -> Self {
        Self {
            on_failure: if policy.rolls_back { "rollback" } else { "pause" }.into(),
            timeout: policy.timeout.map(nanos),
        }
    }
}

impl TryFrom<ReleasePolicy> for model::ReleasePolicy {
    type Error = Unsupported;

    fn try_from(policy: ReleasePolicy) -> Result<Self, Unsupported> {
        let rolls_back = match policy.on_failure.as_str() {
            "" | "pause" => false,
            "rollback" => true,
            other => {
                return Err(Unsupported::value(
                    "Release.OnFailure",
                    format!("'{other}' is not one of pause, rollback"),
                ));
            }
        };
        Ok(Self { rolls_back, timeout: policy.timeout.map(Duration::from_nanos) })
    }
}
