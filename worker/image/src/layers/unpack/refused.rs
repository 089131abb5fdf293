//! The process's report of a layer that it could not unpack.

use serde::{Deserialize, Serialize};

use crate::{Error, error};

/// Why the process could not unpack a layer.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum UnpackFailure {
    /// The layer is not valid, for this reason.
    Layer(String),
    /// The disk is full.
    Full,
}

impl From<Error> for UnpackFailure {
    fn from(error: Error) -> Self {
        match error {
            Error::Layer(reason) => Self::Layer(reason),
            Error::File { source, .. } if error::is_full(&source) => Self::Full,
            other => Self::Layer(other.to_string()),
        }
    }
}

impl From<UnpackFailure> for Error {
    fn from(refused: UnpackFailure) -> Self {
        match refused {
            UnpackFailure::Layer(reason) => Self::Layer(reason),
            UnpackFailure::Full => Self::no_room("unpack the layer"),
        }
    }
}
