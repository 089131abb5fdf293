//! What all requests and answers use: errors, base64, times, durations and the versions of objects.

mod any_base64;
mod batch;
mod error;
mod error_code;
mod finding;
mod time;
mod version;

pub use any_base64::decode_any_base64;
pub use batch::BatchAnswer;
pub use error::{ErrorMessage, Unsupported};
pub use error_code::ErrorCode;
pub use finding::{CONSENT_HEADER, ChangeFinding};
pub use time::{from_rfc3339, known as known_time, rfc3339};
pub use version::Version;
