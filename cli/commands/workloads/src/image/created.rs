//! Formats the creation times of images.

use skep_model::Timestamp;
use skep_rest::rfc3339;

/// Formats seconds since the Unix epoch as RFC 3339, without fractions of a second.
pub(super) fn moment(seconds: i64) -> String {
    let nanos = u64::try_from(seconds).unwrap_or_default().saturating_mul(1_000_000_000);
    let text = rfc3339(Timestamp::from_nanos(nanos));
    let whole = text.trim_end_matches('Z').split('.').next().unwrap_or_default();
    format!("{whole}Z")
}

/// Formats seconds since the Unix epoch as Docker's image lists do: `2024-01-02 03:04:05 +0000 UTC`.
pub(super) fn spaced_moment(seconds: i64) -> String {
    moment(seconds).replace('T', " ").replace('Z', " +0000 UTC")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn moments_are_dockers() {
        assert_eq!(moment(1_704_164_645), "2024-01-02T03:04:05Z");
        assert_eq!(spaced_moment(1_704_164_645), "2024-01-02 03:04:05 +0000 UTC");
    }
}
