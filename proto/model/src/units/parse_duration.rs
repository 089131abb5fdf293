//! Parses durations.

use std::time::Duration;

use super::parse_size::decimal;

const HOUR_NANOS: u128 = 3_600_000_000_000;

/// Parses a duration in Go's format: `1h30m`, `10s`, `1.5s` or `250ms`.
///
/// # Errors
/// If the text is not a duration, or its nanoseconds do not fit in 64 bits.
pub fn parse_duration(text: &str) -> Result<Duration, String> {
    parse(text, unit_nanos)
}

/// Parses a duration that may also have days and weeks: `2d`, `1w12h`.
pub fn parse_age(text: &str) -> Option<Duration> {
    let with_days = |unit: &str| match unit {
        "d" => Some(24 * HOUR_NANOS),
        "w" => Some(7 * 24 * HOUR_NANOS),
        unit => unit_nanos(unit),
    };
    parse(text, with_days).ok()
}

fn parse(text: &str, scale_of: fn(&str) -> Option<u128>) -> Result<Duration, String> {
    let wrong = || format!("'{text}' is not a duration like 10s, 1m30s or 250ms");
    if text == "0" {
        return Ok(Duration::ZERO);
    }
    let mut rest = text;
    let mut nanos: u128 = 0;
    if rest.is_empty() {
        return Err(wrong());
    }
    while !rest.is_empty() {
        let end = rest.find(|c: char| !c.is_ascii_digit() && c != '.').ok_or_else(wrong)?;
        let (number, after) = rest.split_at(end);
        let end = after.find(|c: char| c.is_ascii_digit() || c == '.').unwrap_or(after.len());
        let (unit, after) = after.split_at(end);
        let part = scale_of(unit).and_then(|scale| decimal(number, scale)).ok_or_else(wrong)?;
        nanos = nanos.checked_add(part).ok_or_else(wrong)?;
        rest = after;
    }
    let nanos = u64::try_from(nanos).map_err(|_| format!("'{text}' is too long"))?;
    Ok(Duration::from_nanos(nanos))
}

fn unit_nanos(unit: &str) -> Option<u128> {
    Some(match unit {
        "ns" => 1,
        "us" | "µs" | "μs" => 1_000,
        "ms" => 1_000_000,
        "s" => 1_000_000_000,
        "m" => 60_000_000_000,
        "h" => HOUR_NANOS,
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn durations_of_go() {
        for (text, millis) in
            [("10s", 10_000), ("1h30m", 5_400_000), ("1.5s", 1_500), ("250ms", 250), ("0", 0), (".5s", 500)]
        {
            assert_eq!(parse_duration(text), Ok(Duration::from_millis(millis)), "{text}");
        }
        for bad in ["", "10", "s", "1x", "1d", "-5s", "1..5s", "99999999999999999h", "10 s"] {
            assert!(parse_duration(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn ages_have_days_and_weeks() {
        assert_eq!(parse_age("1w1d1h"), parse_duration("193h").ok());
        assert_eq!(parse_age("1y"), None);
    }

    proptest! {
        #[test]
        fn no_text_panics(text in "[0-9.hmsnuµ]{0,30}|.{0,10}") {
            let _ = parse_duration(&text);
        }

        #[test]
        fn whole_units_add_up(hours in 0_u64..1000, minutes in 0_u64..60, seconds in 0_u64..60) {
            let wanted = Duration::from_secs(hours * 3600 + minutes * 60 + seconds);
            prop_assert_eq!(parse_duration(&format!("{hours}h{minutes}m{seconds}s")), Ok(wanted));
        }
    }
}
