//! Why a name has no address.

use thiserror::Error;

/// Why a name has no address.
#[derive(Clone, Copy, Debug, Error, PartialEq, Eq)]
pub enum LookupError {
    /// The name does not exist, or is not valid.
    #[error("the name is not known")]
    Unknown,
    /// No DNS server gave an answer. A later lookup may succeed.
    #[error("no DNS server answered")]
    NoAnswer,
}
