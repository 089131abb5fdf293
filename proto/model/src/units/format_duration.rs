//! Formats durations in forms that `parse_duration` reads.

use std::time::Duration;

/// Formats nanoseconds as Go and Docker's flags do: `1h30m0s`, `1.5s` or `250ms`.
pub fn go_duration(nanos: u64) -> String {
    let whole = Duration::from_nanos(nanos);
    if nanos == 0 {
        return "0s".to_owned();
    }
    if whole < Duration::from_secs(1) {
        let (unit, name) = match nanos {
            0..1_000 => (1, "ns"),
            1_000..1_000_000 => (1_000, "µs"),
            _ => (1_000_000, "ms"),
        };
        return format!("{}{name}", decimal(nanos, unit));
    }
    let hours = whole.as_secs() / 3600;
    let minutes = whole.as_secs() / 60 % 60;
    let seconds = decimal(nanos - (hours * 3600 + minutes * 60) * 1_000_000_000, 1_000_000_000);
    match (hours, minutes) {
        (0, 0) => format!("{seconds}s"),
        (0, minutes) => format!("{minutes}m{seconds}s"),
        (hours, minutes) => format!("{hours}h{minutes}m{seconds}s"),
    }
}

/// Leaves out the parts that are zero, as people do in stack files: `1h30m`, `250ms`.
pub fn compact_duration(length: Duration) -> String {
    if length < Duration::from_secs(1) {
        return if length.is_zero() { "0s".into() } else { format!("{length:?}") };
    }
    let hours = length.as_secs() / 3600;
    let minutes = length.as_secs() / 60 % 60;
    let seconds = Duration::new(length.as_secs() % 60, length.subsec_nanos());
    let mut text = String::new();
    if hours > 0 {
        text += &format!("{hours}h");
    }
    if minutes > 0 {
        text += &format!("{minutes}m");
    }
    if !seconds.is_zero() {
        text += &format!("{}s", seconds.as_secs_f64());
    }
    text
}

/// Formats nanoseconds as a whole number of seconds, milliseconds or nanoseconds: `90s`, `1500ms`.
pub fn single_unit_duration(nanos: i64) -> String {
    if nanos % 1_000_000_000 == 0 {
        format!("{}s", nanos / 1_000_000_000)
    } else if nanos % 1_000_000 == 0 {
        format!("{}ms", nanos / 1_000_000)
    } else {
        format!("{nanos}ns")
    }
}

/// Formats a value in units of `unit`, with only the decimal places that are needed.
fn decimal(number: u64, unit: u64) -> String {
    let digits = unit.ilog10() as usize;
    let fraction = format!("{:0digits$}", number % unit);
    match fraction.trim_end_matches('0') {
        "" => (number / unit).to_string(),
        fraction => format!("{}.{fraction}", number / unit),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_read_back() {
        for text in ["0s", "1ns", "1.5µs", "250ms", "10s", "1.5s", "1m0s", "1m30s", "1h0m0s", "2h3m4.005s"] {
            let nanos = crate::units::parse_duration(text).unwrap().as_nanos() as u64;
            assert_eq!(go_duration(nanos), text);
        }
    }
}
