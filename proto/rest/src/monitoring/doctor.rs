//! The result of `skep doctor`.

use serde::{Deserialize, Serialize};

/// The answer to `GET /doctor`: what was checked, and the problems found. Docker does not have this call.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Diagnosis {
    /// Number of checks made.
    pub checks: u32,
    /// Number of nodes checked.
    pub nodes: u32,
    /// Number of paths between nodes checked; each direction counts.
    pub pairs: u32,
    /// How long it took, in milliseconds.
    pub took_ms: u64,
    /// The problems, worst first.
    pub findings: Vec<Finding>,
}

/// One problem, described for users.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Finding {
    /// `FAULT` or `WARN`.
    pub severity: String,
    /// The name of the check, e.g. `paths`.
    pub check: String,
    /// Where it is: a hostname, or two with an arrow between them.
    pub place: String,
    pub failed: String,
    /// The cause, as far as it is known.
    pub cause: String,
    /// What to do.
    pub fix: String,
    /// The whole problem in one line.
    pub line: String,
    /// Identifies the problem for as long as it lasts. Its alert has the same key.
    pub key: String,
    /// Whether it is advice about the setup, which is never sent as an alert.
    pub advice: bool,
    /// Whether a service has no ready task. Its severity is `WARN` all the same, since the swarm itself works.
    pub outage: bool,
}

impl Finding {
    /// Whether something does not work at all, as opposed to a warning.
    #[must_use]
    pub fn is_fault(&self) -> bool {
        self.severity == skep_model::Severity::Fault.to_string()
    }
}

impl From<skep_model::Finding> for Finding {
    fn from(finding: skep_model::Finding) -> Self {
        let (line, key) = (finding.to_string(), finding.key());
        let skep_model::Finding { severity, check, place, failed, cause, fix, bearing, is_outage, .. } =
            finding;
        let (severity, check) = (severity.to_string(), check.to_string());
        Self {
            severity,
            check,
            place,
            failed,
            cause,
            fix,
            line,
            key,
            advice: bearing == skep_model::Bearing::Advice,
            outage: is_outage,
        }
    }
}

impl From<skep_model::Diagnosis> for Diagnosis {
    fn from(diagnosis: skep_model::Diagnosis) -> Self {
        let skep_model::Diagnosis { checks, nodes, pairs, took, findings } = diagnosis;
        let took_ms = u64::try_from(took.as_millis()).unwrap_or(u64::MAX);
        Self { checks, nodes, pairs, took_ms, findings: findings.into_iter().map(Finding::from).collect() }
    }
}
