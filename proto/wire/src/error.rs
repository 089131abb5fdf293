//! Errors when decoding messages.

use thiserror::Error;

/// A message is not valid.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum WireError {
    /// The bytes are not a message of this type.
    #[error("not a {message} message: {source}")]
    Malformed {
        /// The type of message.
        message: &'static str,
        /// The decoder's error.
        source: prost::DecodeError,
    },
    /// The data was written by a newer version.
    #[error(
        "a newer version of Skep wrote this: it has format {found}, and this version reads up to {supported}. Nothing was changed; \
         install the newer version again"
    )]
    Newer {
        /// The format of the data.
        found: u32,
        /// The newest format that this version can read.
        supported: u32,
    },
    /// A required field is missing.
    #[error("the field {field} is missing")]
    Missing { field: &'static str },
    /// A field has an invalid value.
    #[error("the field {field} cannot be {value}")]
    Value {
        /// The field or type.
        field: &'static str,
        value: String,
    },
}
