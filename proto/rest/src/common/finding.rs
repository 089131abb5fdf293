//! What a change would do that a user should know first. Docker's API does not have this.

use serde::{Deserialize, Serialize};

/// The header with the consents of a request, separated by commas.
pub const CONSENT_HEADER: &str = "skep-consent";

/// A harm that a change would do, or a warning.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ChangeFinding {
    /// Stays the same when the consequence is reworded. docs/consent.md lists the codes.
    pub code: String,
    /// The name of the service that it is about.
    pub subject: String,
    pub consequence: String,
    /// What the request needs in its [`CONSENT_HEADER`]; empty for a warning.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub consent: String,
}

impl std::fmt::Display for ChangeFinding {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(out, "service {}: {}", self.subject, self.consequence)
    }
}
