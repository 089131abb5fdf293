//! Decides whether the gauges have levelled off.
//!
//! The first third of the run is left for caches and histories to fill. Work in progress and files that rotate make a
//! gauge swing. It has grown if three quarters of its values in the last third are above three quarters of those in
//! the second.

use std::collections::BTreeSet;

use super::gauges::{ANONYMOUS, DISK, Key, PSS, STARTED, Sample};

/// Fewer samples tell no trend.
const SAMPLES_MIN: usize = 15;
/// Directories of files with a fixed greatest size that an hour does not reach, and that size in KiB: see
/// docs/logs.md and docs/performance.md. Raft's log is dropped in segments of 8 MiB, and has reserves.
const CEILINGS: [(&str, f64); 3] =
    [("events, KiB", 24.0 * 1024.0), ("usage, KiB", 9_700.0), ("raft, KiB", 32.0 * 1024.0)];
/// The default limits of kept logs, which stay for a week: their size, and the number of files that one service may have.
const LOG_CEILINGS: [(&str, f64); 2] = [("logs, KiB", 1e9 / 1024.0), ("logs", 10_000.0)];

/// What has not levelled off.
pub(super) fn faults(samples: &[Sample], default_limits: bool) -> Vec<String> {
    if samples.len() < SAMPLES_MIN {
        return vec![format!("{} rounds are too few to tell; {SAMPLES_MIN} are needed", samples.len())];
    }
    let fault = |key: &Key| {
        let values: Vec<f64> = samples.iter().map(|sample| sample.get(key)).collect();
        let fault = match LOG_CEILINGS.iter().find(|(gauge, _)| default_limits && key.gauge == *gauge) {
            Some((_, most)) => above(&values, *most),
            None => judge(key, &values),
        };
        Some(format!("host{} {} {}: {}", key.host, key.subject, key.gauge, fault?))
    };
    keys(samples).into_iter().filter_map(fault).collect()
}

/// All gauges that any sample has.
pub(super) fn keys(samples: &[Sample]) -> BTreeSet<&Key> {
    samples.iter().flat_map(|sample| sample.values.keys()).collect()
}

fn judge(key: &Key, values: &[f64]) -> Option<String> {
    if key.gauge == STARTED {
        // Only processes that were there in most samples are meant to stay.
        let seen: Vec<f64> = values.iter().copied().filter(|value| *value > 0.0).collect();
        let stays = seen.len() * 2 > values.len();
        return (stays && seen.first() != values.last())
            .then(|| "it has ended, which hides growth".to_owned());
    }
    if let Some((_, most)) = CEILINGS.iter().find(|(gauge, _)| key.subject == DISK && key.gauge == *gauge) {
        return above(values, *most);
    }
    let third = values.len() / 3;
    let was = quartile(&values[third..values.len() - third], 3);
    let is = quartile(&values[values.len() - third..], 1);
    (is > was + noise(key)).then(|| format!("grew from {was:.0} to {is:.0}"))
}

fn above(values: &[f64], most: f64) -> Option<String> {
    values.iter().find(|value| **value > most).map(|value| format!("{value:.0} is above {most:.0}"))
}

/// The first, second or third quartile.
pub(super) fn quartile(values: &[f64], number: usize) -> f64 {
    let mut sorted = values.to_vec();
    sorted.sort_by(f64::total_cmp);
    sorted.get(values.len() * number / 4).copied().unwrap_or(f64::NAN)
}

/// The growth that does not count.
fn noise(key: &Key) -> f64 {
    match key.gauge.as_str() {
        // It also changes with the other processes that share the program's pages.
        PSS => 512.0,
        ANONYMOUS => 128.0,
        _ if key.subject == DISK => 64.0,
        _ => 2.0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn judged(subject: &str, gauge: &str, value: impl Fn(f64) -> f64) -> Option<String> {
        let key = Key { subject: subject.to_owned(), gauge: gauge.to_owned(), host: 0 };
        judge(&key, &Vec::from_iter((0..15).map(f64::from).map(value)))
    }

    #[test]
    fn a_leak_is_found_also_under_peaks() {
        assert_eq!(judged("daemon", "descriptors", |round| 30.0 + round).unwrap(), "grew from 38 to 41");
        assert!(
            judged("daemon", ANONYMOUS, |round| round * 100.0 + (round % 5.0 / 4.0).floor() * 9000.0)
                .is_some()
        );
    }

    #[test]
    fn filling_up_and_rotating_are_no_leaks() {
        assert_eq!(judged("daemon", ANONYMOUS, |round| round.min(5.0) * 1000.0), None);
        assert_eq!(judged(DISK, "logs, KiB", |round| round % 4.0 * 1000.0), None);
    }

    #[test]
    fn a_ceiling_holds() {
        assert_eq!(judged(DISK, "events, KiB", |round| round * 1000.0), None);
        assert!(judged(DISK, "events, KiB", |round| round * 2000.0).is_some());
    }

    #[test]
    fn a_process_must_not_restart_or_end() {
        assert_eq!(judged("proxy", STARTED, |_| 7.0), None);
        assert!(judged("proxy", STARTED, |round| if round < 9.0 { 7.0 } else { 8.0 }).is_some());
        assert!(judged("proxy", STARTED, |round| if round < 9.0 { 7.0 } else { 0.0 }).is_some());
        assert_eq!(judged("hook", STARTED, |round| if round == 3.0 { 7.0 } else { 0.0 }), None);
    }
}
