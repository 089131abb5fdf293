//! Service modes: replicated, global and jobs.

use serde::{Deserialize, Serialize};
use skep_model as model;
use skep_model::limits;

use crate::Unsupported;

/// How many tasks a service has, and whether it is a job. At most one field is set; if none is, the service
/// is replicated.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ServiceMode {
    /// A fixed number of identical tasks.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replicated: Option<Replicated>,
    /// One task on every suitable node.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub global: Option<Nothing>,
    /// A job that runs tasks until a given number have completed successfully.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replicated_job: Option<ReplicatedJob>,
    /// A job with one task on every suitable node, each run until it succeeds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub global_job: Option<Nothing>,
}

/// A fixed number of identical tasks.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Replicated {
    /// The number of tasks; 1 if none.
    pub replicas: Option<u64>,
}

/// A job that runs tasks until a given number have completed successfully.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ReplicatedJob {
    /// Maximum number of tasks running at the same time; 1 if none.
    pub max_concurrent: Option<u64>,
    /// Number of successful tasks required. If none, the same as `max_concurrent`.
    pub total_completions: Option<u64>,
}

/// An empty object. Only its presence has a meaning.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Nothing {}

impl From<model::ServiceMode> for ServiceMode {
    fn from(mode: model::ServiceMode) -> Self {
        let mut shown = Self::default();
        match mode {
            model::ServiceMode::Replicated { replicas } => {
                shown.replicated = Some(Replicated { replicas: Some(replicas) });
            }
            model::ServiceMode::Global => shown.global = Some(Nothing {}),
            model::ServiceMode::ReplicatedJob { max_concurrent, total_completions } => {
                shown.replicated_job = Some(ReplicatedJob {
                    max_concurrent: Some(max_concurrent),
                    total_completions: Some(total_completions),
                });
            }
            model::ServiceMode::GlobalJob => shown.global_job = Some(Nothing {}),
        }
        shown
    }
}

impl TryFrom<ServiceMode> for model::ServiceMode {
    type Error = Unsupported;

    fn try_from(mode: ServiceMode) -> Result<Self, Unsupported> {
        match (mode.replicated, mode.global, mode.replicated_job, mode.global_job) {
            (None, None, None, None) => Ok(Self::default()),
            (Some(mode), None, None, None) => {
                Ok(Self::Replicated { replicas: mode.replicas.unwrap_or(limits::REPLICAS_DEFAULT) })
            }
            (None, Some(_), None, None) => Ok(Self::Global),
            (None, None, Some(job), None) => {
                let max_concurrent = job.max_concurrent.unwrap_or(limits::REPLICAS_DEFAULT);
                let total_completions = job.total_completions.unwrap_or(max_concurrent);
                Ok(Self::ReplicatedJob { max_concurrent, total_completions })
            }
            (None, None, None, Some(_)) => Ok(Self::GlobalJob),
            _ => Err(Unsupported::value("Mode", "more than one mode is given: give only one")),
        }
    }
}
