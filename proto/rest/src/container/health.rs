//! The results of a container's health checks.

use serde::{Deserialize, Serialize};

/// The state of a container's health check.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Health {
    /// `starting`, `healthy` or `unhealthy`.
    pub status: String,
    /// Number of failures since the last success.
    pub failing_streak: u32,
    /// The last results, oldest first.
    pub log: Vec<HealthcheckResult>,
}

/// The same as a summary for lists.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct HealthSummary {
    /// As in [`Health`], or `none` without a check.
    pub status: String,
    /// Number of failures since the last success.
    pub failing_streak: u32,
}

impl Default for HealthSummary {
    fn default() -> Self {
        Self { status: "none".into(), failing_streak: 0 }
    }
}

/// The result of one check.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct HealthcheckResult {
    /// When it began, RFC 3339.
    pub start: String,
    /// When it ended.
    pub end: String,
    /// The exit code. 0 means success, -1 that the check did not end by itself.
    pub exit_code: i32,
    pub output: String,
}
