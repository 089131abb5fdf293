//! Service modes: replicated, global and jobs.

use crate::limits;

/// How many tasks a service has, and whether it is a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum ServiceMode {
    /// A fixed number of identical tasks, spread over the nodes.
    Replicated {
        /// The number of tasks.
        replicas: u64,
    },
    /// One task on every suitable node.
    Global,
    /// A job that runs tasks until a given number have completed successfully.
    ReplicatedJob {
        /// Maximum number of tasks running at the same time.
        max_concurrent: u64,
        /// Number of successful tasks required.
        total_completions: u64,
    },
    /// A job with one task on every suitable node, each run until it succeeds.
    GlobalJob,
}

impl Default for ServiceMode {
    fn default() -> Self {
        Self::Replicated { replicas: limits::REPLICAS_DEFAULT }
    }
}

impl ServiceMode {
    /// Whether it is a job whose runs would have no task.
    pub fn is_suspended_job(self) -> bool {
        matches!(self, Self::ReplicatedJob { total_completions: 0, .. })
    }

    /// Whether its tasks are meant to end.
    pub fn is_job(self) -> bool {
        matches!(self, Self::ReplicatedJob { .. } | Self::GlobalJob)
    }

    /// Whether the number of tasks depends on the nodes.
    pub fn is_global(self) -> bool {
        matches!(self, Self::Global | Self::GlobalJob)
    }

    /// The mode's name as users write it.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Replicated { .. } => "replicated",
            Self::Global => "global",
            Self::ReplicatedJob { .. } => "replicated-job",
            Self::GlobalJob => "global-job",
        }
    }

    /// The number of tasks, or of completions for a job; none if it depends on the nodes.
    pub fn replicas(self) -> Option<u64> {
        match self {
            Self::Replicated { replicas } => Some(replicas),
            Self::ReplicatedJob { total_completions, .. } => Some(total_completions),
            Self::Global | Self::GlobalJob => None,
        }
    }
}
