//! The answers to several reads in one call. Docker's API does not have it.

use serde::{Deserialize, Serialize};

/// An entry of the answer to `GET /batch`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct BatchAnswer {
    /// The status of HTTP.
    pub status: u16,
    pub body: String,
}
