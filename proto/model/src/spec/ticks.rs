//! Computes the times of a schedule.

use std::time::Duration;

use croner::Cron;
use croner::parser::{CronParser, FixedTimeRule, Seconds, Year};
use jiff::SignedDuration;
use jiff::tz::{TimeZone, TimeZoneDatabase};

use crate::{Invalid, Schedule, Timestamp, limits};

const WORDS: [(&str, &str); 7] = [
    ("@hourly", "0 * * * *"),
    ("@daily", "0 0 * * *"),
    ("@midnight", "0 0 * * *"),
    ("@weekly", "0 0 * * 0"),
    ("@monthly", "0 0 1 * *"),
    ("@yearly", "0 0 1 1 *"),
    ("@annually", "0 0 1 1 *"),
];
const FORMS: &str = "write five fields (minute, hour, day, month, weekday) like '0 3 * * *', or @hourly, @daily, @weekly, \
                     @monthly, @yearly, or '@every 10m'";
/// Longer texts are refused before they are parsed.
const CRON_BYTES_MAX: usize = 512;
const SECOND: u64 = 1_000_000_000;

/// The times of a schedule.
///
/// A fixed time of day runs once when clocks change: at its first occurrence, or right after the gap. Lines with `*` in
/// minute or hour follow real time.
#[derive(Clone, Debug)]
pub struct Ticks(Rule);

#[derive(Clone, Debug)]
enum Rule {
    /// The multiples of this many nanoseconds since 1970, so that no start has to be stored.
    Every(u64),
    Cron(Box<Cron>, TimeZone),
}

impl Ticks {
    /// Reads a schedule.
    ///
    /// # Errors
    /// If its line or zone is wrong. The path is `cron` or `zone`.
    pub fn of(schedule: &Schedule) -> Result<Self, Invalid> {
        let text = schedule.cron.trim();
        let zone = find_zone(&schedule.zone)?;
        let wrong = |why: &str| Invalid::new("cron", format!("'{text}' is not a schedule: {why}"));
        if text.len() > CRON_BYTES_MAX {
            return Err(Invalid::new("cron", format!("a schedule has at most {CRON_BYTES_MAX} characters")));
        }
        if let Some(period) = text.strip_prefix("@every") {
            let allowed = limits::SCHEDULE_PERIOD_MIN..=limits::SCHEDULE_PERIOD_MAX;
            let period = parse_period(period.trim())
                .filter(|period| allowed.contains(period))
                .ok_or_else(|| wrong("@every takes a duration from 1s to 365d, like 10s, 1h30m or 2d"))?;
            return Ok(Self(Rule::Every(Timestamp::NEVER.plus(period).as_nanos())));
        }
        let line = WORDS.iter().find(|(word, _)| *word == text).map_or(text, |(_, line)| line);
        if line.split_whitespace().count() != 5 {
            return Err(wrong(FORMS));
        }
        let parser = CronParser::builder().seconds(Seconds::Disallowed).year(Year::Disallowed);
        let cron = parser.fixed_time_rule(FixedTimeRule::NoWildcard).build().parse(line).map_err(|_| {
            wrong("the fields are minute (0-59), hour (0-23), day (1-31), month (1-12) and weekday (0-7), like '0 3 * * *'")
        })?;
        Ok(Self(Rule::Cron(Box::new(cron), zone)))
    }

    /// The names of all time zones.
    pub fn zones() -> Vec<String> {
        TimeZoneDatabase::bundled().available().map(|name| name.to_string()).collect()
    }

    /// The first tick after this time; none if there is none.
    pub fn after(&self, time: Timestamp) -> Option<Timestamp> {
        match &self.0 {
            Rule::Every(period) => {
                (time.as_nanos() / period + 1).checked_mul(*period).map(Timestamp::from_nanos)
            }
            Rule::Cron(cron, zone) => {
                to_timestamp(&cron.find_next_occurrence(&to_zoned(time, zone)?, false).ok()?)
            }
        }
    }

    /// The last tick that is not after this time.
    pub fn latest(&self, time: Timestamp) -> Option<Timestamp> {
        match &self.0 {
            Rule::Every(period) => Some(Timestamp::from_nanos(time.as_nanos() / period * period)),
            Rule::Cron(cron, zone) => {
                to_timestamp(&cron.find_previous_occurrence(&to_zoned(time, zone)?, true).ok()?)
            }
        }
    }

    /// A time as a clock in the schedule's zone shows it: `2026-03-29 03:00:00 CEST`.
    pub fn shown(&self, time: Timestamp) -> String {
        let zone = match &self.0 {
            Rule::Every(_) => &TimeZone::UTC,
            Rule::Cron(_, zone) => zone,
        };
        to_zoned(time, zone).map(|time| time.strftime("%Y-%m-%d %H:%M:%S %Z").to_string()).unwrap_or_default()
    }
}

/// A duration that may begin with a number of days, of 24 hours each.
fn parse_period(text: &str) -> Option<Duration> {
    let plain = |text: &str| Duration::try_from(text.parse::<SignedDuration>().ok()?).ok();
    match split_days(text) {
        Some((days, "")) => Some(days),
        Some((days, rest)) => days.checked_add(plain(rest)?),
        None => plain(text),
    }
}

fn split_days(text: &str) -> Option<(Duration, &str)> {
    let (number, rest) = text.split_once('d')?;
    Some((Duration::from_hours(u64::from(number.parse::<u16>().ok()?) * 24), rest))
}

fn find_zone(name: &str) -> Result<TimeZone, Invalid> {
    if name.is_empty() {
        return Ok(TimeZone::UTC);
    }
    let found = TimeZoneDatabase::bundled().get(name).ok().filter(|zone| !zone.is_unknown());
    found.ok_or_else(|| {
        Invalid::new("zone", format!("'{name}' is not a time zone: use a name like Europe/Berlin or UTC"))
    })
}

fn to_zoned(time: Timestamp, zone: &TimeZone) -> Option<jiff::ZonedDateTime> {
    let seconds = i64::try_from(time.as_nanos() / SECOND).ok()?;
    Some(jiff::Timestamp::from_second(seconds).ok()?.to_zoned_datetime(zone.clone()))
}

fn to_timestamp(time: &jiff::ZonedDateTime) -> Option<Timestamp> {
    u64::try_from(time.timestamp().as_second()).ok()?.checked_mul(SECOND).map(Timestamp::from_nanos)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn ticks(cron: &str, zone: &str) -> Result<Ticks, Invalid> {
        Ticks::of(&Schedule { cron: cron.into(), zone: zone.into(), ..Schedule::default() })
    }

    fn next(cron: &str, zone: &str, from: &str, count: usize) -> Vec<String> {
        let ticks = ticks(cron, zone).unwrap();
        let from = Timestamp::from_nanos(from.parse::<jiff::Timestamp>().unwrap().as_nanosecond() as u64);
        let all = std::iter::successors(ticks.after(from), |at| ticks.after(*at)).take(count);
        all.inspect(|at| assert_eq!(ticks.latest(at.plus(Duration::from_millis(500))), Some(*at)))
            .map(|at| ticks.shown(at))
            .collect()
    }

    #[test]
    fn a_fixed_time_runs_once_when_clocks_change() {
        let spring = next("30 2 * * *", "Europe/Berlin", "2027-03-27T12:00Z", 2);
        assert_eq!(spring, ["2027-03-28 03:00:00 CEST", "2027-03-29 02:30:00 CEST"]);
        let autumn = next("30 2 * * *", "Europe/Berlin", "2027-10-30T12:00Z", 2);
        assert_eq!(autumn, ["2027-10-31 02:30:00 CEST", "2027-11-01 02:30:00 CET"]);
        let hourly = next("@hourly", "Europe/Berlin", "2027-10-30T23:30Z", 2);
        assert_eq!(hourly, ["2027-10-31 02:00:00 CEST", "2027-10-31 02:00:00 CET"]);
    }

    #[test]
    fn periods_and_words_count_from_round_times() {
        assert_eq!(next("@every 1d", "", "2027-01-01T00:00:01Z", 1), ["2027-01-02 00:00:00 UTC"]);
        assert_eq!(parse_period("1d12h"), Some(Duration::from_hours(36)));
        assert_eq!(next("@every 1m30s", "", "2027-01-01T00:00:01Z", 1), ["2027-01-01 00:01:30 UTC"]);
        assert_eq!(next("@daily", "", "2027-01-01T00:00Z", 1), ["2027-01-02 00:00:00 UTC"]);
        let either = next("0 0 13 * FRI", "", "2027-01-09T00:00Z", 2);
        assert_eq!(
            either,
            ["2027-01-13 00:00:00 UTC", "2027-01-15 00:00:00 UTC"],
            "day or weekday, as in cron"
        );
    }

    #[test]
    fn a_wrong_schedule_gets_the_right_form() {
        for (cron, zone, words) in [
            ("0 3 * *", "", "five fields"),
            ("0 0 3 * * *", "", "five fields"),
            ("0 24 * * *", "", "hour (0-23)"),
            ("@every 10", "", "like 10s"),
            ("@every 1ms", "", "from 1s"),
            ("@daily", "Mars", "Europe/Berlin"),
        ] {
            let reason = ticks(cron, zone).unwrap_err().reason;
            assert!(reason.contains(words), "{reason}");
        }
    }

    proptest! {
        #[test]
        fn no_line_or_time_panics(cron in "([0-9*/,L#W?+-]{1,4} ){4}[0-9*/,L#+-]{1,3}|@every .{0,9}", time: u64) {
            if let Ok(ticks) = ticks(&cron, "Asia/Tokyo") {
                let time = Timestamp::from_nanos(time);
                prop_assert!(ticks.after(time).is_none_or(|next| next > time));
            }
        }
    }
}
