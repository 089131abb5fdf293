//! A job's path in the API.

use skep_client::Query;

/// The path of a job in the API.
pub(super) fn path(name: &str) -> String {
    format!("/jobs/{}", Query::segment(name))
}
