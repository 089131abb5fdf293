//! Parses the moments in `--since` and `--until`.

use jiff::civil::DateTime;
use jiff::tz::TimeZone;

/// Converts a date or time to seconds since the Unix epoch, which the daemon understands. Without a zone, it is
/// this machine's local time, as in Docker. Other texts, such as `10m`, stay as they are.
pub fn moment(text: &str) -> Result<String, std::convert::Infallible> {
    Ok(in_zone(text, TimeZone::system()).unwrap_or_else(|| text.to_owned()))
}

fn in_zone(text: &str, local: TimeZone) -> Option<String> {
    if !text.contains('-') {
        return None;
    }
    let (text, zone) = text.strip_suffix('Z').map_or((text, local), |text| (text, TimeZone::UTC));
    let with_offset = text.parse::<jiff::Timestamp>().ok();
    let moment = match with_offset {
        Some(moment) => moment,
        None => text.parse::<DateTime>().ok()?.to_zoned_datetime(zone).ok()?.timestamp(),
    };
    Some(format!("{}.{:09}", moment.as_second(), moment.subsec_nanosecond()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_moment_without_a_zone_is_local() {
        let local = TimeZone::fixed(jiff::tz::offset(2));
        let seconds = |text: &str| in_zone(text, local.clone());
        for text in [
            "2026-12-17T10:00:00",
            "2026-12-17T10:00",
            "2026-12-17T08:00:00Z",
            "2026-12-17T08:00Z",
            "2026-12-17T10:00:00+02:00",
        ] {
            assert_eq!(seconds(text).as_deref(), Some("1797494400.000000000"), "{text}");
        }
        assert_eq!(seconds("2026-12-17").as_deref(), Some("1797458400.000000000"));
        assert_eq!(seconds("2026-12-17T10:00:00.25").as_deref(), Some("1797494400.250000000"));
        for other in ["10m", "1700000000", "1700000000.5", "yesterday", "-5m"] {
            assert_eq!(seconds(other), None, "{other}");
        }
    }
}
