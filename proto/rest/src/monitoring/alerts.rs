//! The calls of `skep alert`, and the body of its webhook.

use std::fmt;

use serde::{Deserialize, Serialize};
use skep_model::Severity;

use crate::rfc3339;

/// The answer to `GET /alerts`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Alerts {
    pub receivers: Vec<Receiver>,
    pub silences: Vec<Silence>,
    /// The open ones, and those that ended lately.
    pub alerts: Vec<Alert>,
}

/// A place to which alerts are sent. Its URL is never shown.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Receiver {
    pub name: String,
    /// `webhook`, `slack`, `ntfy`, `mail` or `heartbeat`.
    pub format: String,
    /// Number of alerts that it has not got yet.
    pub unsent: usize,
    /// Why the last attempt failed; empty if it did not.
    pub error: String,
    pub failing_since: String,
}

/// The body of `POST /alerts/receivers`.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ReceiverCreate {
    /// If empty, the format's name. A receiver that has the given name gets the new URL.
    pub name: String,
    #[serde(rename = "URL")]
    pub url: String,
    /// If empty, it follows from the URL.
    pub format: String,
}

/// The answer to it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ReceiverAdded {
    pub name: String,
    /// For a webhook: the secret with which its signatures are checked, `whsec_...`.
    pub secret: String,
}

/// A time in which no new alerts are sent.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Silence {
    /// Empty for all places.
    pub place: String,
    pub until: String,
}

/// The body of `POST /alerts/silences`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct SilenceCreate {
    pub place: String,
    /// How long it lasts from now on. 0 ends it.
    pub seconds: u64,
}

/// A problem that was reported.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Alert {
    /// As in [`crate::Finding`].
    pub key: String,
    /// `FAULT` or `WARN`.
    pub severity: String,
    pub place: String,
    pub failed: String,
    pub cause: String,
    pub fix: String,
    pub began_at: String,
    /// Empty while the problem lasts.
    pub ended_at: String,
}

/// The body of a webhook. The names of its own three fields are those of Standard Webhooks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct AlertMessage {
    /// `skep.alerts` or `skep.test`.
    pub r#type: String,
    pub timestamp: String,
    pub data: AlertMessageData,
}

/// What a webhook reports.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct AlertMessageData {
    /// The swarm's id.
    pub swarm: String,
    /// All in one line.
    pub title: String,
    pub alerts: Vec<Alert>,
}

impl fmt::Debug for ReceiverCreate {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("ReceiverCreate").field("name", &self.name).finish_non_exhaustive()
    }
}

impl From<&skep_model::Alert> for Alert {
    fn from(alert: &skep_model::Alert) -> Self {
        let skep_model::Alert { key, is_fault, place, failed, cause, fix, began_at, ended_at, .. } =
            alert.clone();
        let severity = if is_fault { Severity::Fault } else { Severity::Warning }.to_string();
        let (began_at, ended_at) = (rfc3339(began_at), ended_at.map(rfc3339).unwrap_or_default());
        Self { key, severity, place, failed, cause, fix, began_at, ended_at }
    }
}
