//! Error answers, and requests that this version does not support.

use serde::{Deserialize, Serialize};
use thiserror::Error;

use super::{ChangeFinding, ErrorCode};

/// The body of every error answer.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ErrorMessage {
    /// What failed, why, and what to do.
    pub message: String,
    /// Docker sends none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub code: Option<ErrorCode>,
    /// With the code `needs-consent`, what the request was refused for.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub findings: Vec<ChangeFinding>,
}

impl ErrorMessage {
    /// The code of the answer that came with this status.
    pub fn code_for(&self, status: u16) -> ErrorCode {
        self.code.unwrap_or_else(|| ErrorCode::of_status(status))
    }
}

/// A request contains something that this version does not support. Nothing is silently ignored.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum Unsupported {
    /// An unknown field.
    #[error("{field} is not supported by this version of Skep")]
    Field {
        /// The path of the field in the request.
        field: String,
    },
    /// A field that is not supported, and the nearest way to what it is for.
    #[error("{field} is not supported by this version of Skep: {way}")]
    Instead {
        /// The path of the field in the request.
        field: String,
        /// What to do instead.
        way: &'static str,
    },
    /// A field with an unsupported value.
    #[error("{field}: {reason}")]
    Value {
        /// The path of the field in the request.
        field: String,
        /// What is wrong with the value.
        reason: String,
    },
}

impl Unsupported {
    pub(crate) fn value(field: &str, reason: impl std::fmt::Display) -> Self {
        Self::Value { field: field.to_owned(), reason: reason.to_string() }
    }
}
