//! Reads clocks, and converts wall-clock time between nanoseconds since 1970 and RFC 3339 text.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use jiff::Timestamp;
use jiff::fmt::temporal::{DateTimeParser, DateTimePrinter};
use nix::time::ClockId;

const NANOS: u64 = 1_000_000_000;

/// The present time, in nanoseconds since 1970-01-01T00:00:00Z.
pub(crate) fn now_ns() -> u64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    since.as_secs().saturating_mul(NANOS).saturating_add(u64::from(since.subsec_nanos()))
}

/// The time since the host's boot, including the time in which it was suspended.
#[must_use]
pub fn since_boot() -> Duration {
    // Every kernel has this clock. Without it, all deadlines would count as passed.
    ClockId::CLOCK_BOOTTIME.now().map_or(Duration::MAX, Duration::from)
}

/// Appends `ns` as `2006-01-02T15:04:05.000000000Z` (always nine digits, always UTC).
pub(crate) fn write_rfc3339(ns: u64, out: &mut Vec<u8>) {
    const PRINTER: DateTimePrinter = DateTimePrinter::new().precision(Some(9));
    // Neither call can fail: 64 bits end in the year 2554, and a vector takes any text.
    let time = Timestamp::from_nanosecond(ns.into()).unwrap_or_default();
    let _ = PRINTER.print_timestamp(&time, out);
}

/// Reads RFC 3339 text (fraction of 0 to 9 digits, `Z` or an offset) as nanoseconds since 1970.
pub(crate) fn parse_rfc3339(text: &[u8]) -> Option<u64> {
    let time = DateTimeParser::new().parse_timestamp(text).ok()?;
    time.as_nanosecond().try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn text(ns: u64) -> String {
        let mut out = Vec::new();
        write_rfc3339(ns, &mut out);
        String::from_utf8(out).unwrap()
    }

    #[test]
    fn known_dates_round_trip() {
        for (ns, rfc) in [
            (0, "1970-01-01T00:00:00.000000000Z"),
            (951_827_696_000_000_007, "2000-02-29T12:34:56.000000007Z"),
            (1_709_251_199_999_999_999, "2024-02-29T23:59:59.999999999Z"),
            (4_107_542_400_000_000_000, "2100-03-01T00:00:00.000000000Z"),
            (u64::MAX, "2554-07-21T23:34:33.709551615Z"),
        ] {
            assert_eq!(text(ns), rfc);
            assert_eq!(parse_rfc3339(rfc.as_bytes()), Some(ns));
        }
    }

    #[test]
    fn reads_offsets_and_short_fractions_and_refuses_garbage() {
        assert_eq!(parse_rfc3339(b"1970-01-01T01:00:00.5+01:00"), Some(500_000_000));
        assert_eq!(parse_rfc3339(b"1970-01-01T00:00:01Z"), Some(NANOS));
        for bad in ["", "1970", "1970-13-01T00:00:00Z", "1970-01-01T00:00:00", "1970-01-01T00:00:00.Z"] {
            assert_eq!(parse_rfc3339(bad.as_bytes()), None, "{bad}");
        }
    }
}
