//! Times as images write them.

use jiff::Timestamp;

/// The time now, such as `2024-02-29T12:00:00Z`. It has whole seconds, so such texts sort by time.
pub(crate) fn now() -> String {
    text(Timestamp::now())
}

fn text(time: Timestamp) -> String {
    format!("{time:.0}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn days_are_counted_with_leap_years_and_fractions_are_cut() {
        let text = |seconds| text(Timestamp::new(seconds, 999_999_999).unwrap());
        assert_eq!(text(0), "1970-01-01T00:00:00Z");
        assert_eq!(text(951_782_400), "2000-02-29T00:00:00Z");
        assert_eq!(text(1_735_689_599), "2024-12-31T23:59:59Z");
        assert_eq!(text(1_735_689_600), "2025-01-01T00:00:00Z");
    }
}
