//! What all requests and answers use: errors, times, durations and the versions of objects.

mod error;
mod error_code;
mod time;
mod version;

pub use error::{ErrorMessage, Unsupported};
pub use error_code::ErrorCode;
pub use time::{from_rfc3339, known as known_time, rfc3339};
pub use version::Version;
