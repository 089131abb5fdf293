//! Chooses the snapshots to keep.

use std::collections::BTreeSet;

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::Offset;

use crate::Snapshot;

/// restic's `--keep-*` options, in UTC: the newest snapshot of each of the last so many hours, days and so on that have
/// one. A rule that has not used up its number also keeps the oldest. If all are zero, everything is kept.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Retention {
    pub last: u32,
    pub hourly: u32,
    pub daily: u32,
    pub weekly: u32,
    pub monthly: u32,
    pub yearly: u32,
}

#[derive(Debug, Clone, Copy)]
struct Candidate {
    time: Timestamp,
    is_empty: bool,
}

/// Tells the periods of a rule apart, from a snapshot's position and time.
type Period = fn(usize, DateTime) -> (usize, i16, i16, i8);

impl Retention {
    /// The ids of those that it does not keep, among snapshots that are sorted oldest first.
    pub fn expired<'a>(&self, snapshots: impl Iterator<Item = &'a Snapshot> + Clone) -> BTreeSet<String> {
        let candidates =
            snapshots.clone().map(|one| Candidate { time: one.time, is_empty: one.files == Some(0) });
        let kept = self.choose(&candidates.collect::<Vec<_>>());
        snapshots.zip(kept).filter(|(_, is_kept)| !is_kept).map(|(one, _)| one.id.clone()).collect()
    }

    /// For snapshots that are sorted oldest first, whether each is kept.
    ///
    /// Those with files are chosen among themselves, so a volume that was emptied by mistake loses no backup.
    fn choose(&self, candidates: &[Candidate]) -> Vec<bool> {
        let mut kept = vec![*self == Self::default(); candidates.len()];
        let all: Vec<usize> = (0..candidates.len()).collect();
        let with_files: Vec<usize> = all.iter().copied().filter(|at| !candidates[*at].is_empty).collect();
        let empty = self.among(candidates, &all).filter(|at| candidates[*at].is_empty);
        empty.chain(self.among(candidates, &with_files)).for_each(|at| kept[at] = true);
        kept
    }

    fn among(&self, candidates: &[Candidate], positions: &[usize]) -> impl Iterator<Item = usize> {
        let rules: [(u32, Period); 6] = [
            (self.last, |at, _| (at, 0, 0, 0)),
            (self.hourly, |_, time| (0, time.year(), time.day_of_year(), time.hour())),
            (self.daily, |_, time| (0, time.year(), time.day_of_year(), 0)),
            (self.weekly, |_, time| (0, time.iso_week_date().year(), 0, time.iso_week_date().week())),
            (self.monthly, |_, time| (0, time.year(), 0, time.month())),
            (self.yearly, |_, time| (0, time.year(), 0, 0)),
        ];
        rules.into_iter().flat_map(move |(count, period)| {
            let period = move |at: &usize| period(*at, Offset::UTC.to_datetime(candidates[*at].time));
            let periods = positions.chunk_by(move |one, other| period(one) == period(other));
            periods.rev().filter_map(<[usize]>::last).chain(positions.first()).take(count as usize).copied()
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A time that ends with `!` is that of an empty snapshot.
    fn kept<'a>(retention: Retention, times: &[&'a str]) -> Vec<&'a str> {
        let candidate = |text: &&str| Candidate {
            time: format!("{}:00Z", text.trim_end_matches('!')).parse().unwrap(),
            is_empty: text.ends_with('!'),
        };
        let kept = retention.choose(&times.iter().map(candidate).collect::<Vec<_>>());
        times.iter().zip(kept).filter(|(_, is_kept)| *is_kept).map(|(time, _)| *time).collect()
    }

    #[test]
    fn each_rule_keeps_the_newest_of_its_periods() {
        let times = ["2024-12-29T08", "2024-12-29T23", "2024-12-30T00", "2025-01-02T10", "2025-01-02T11"];
        let none = Retention::default();
        assert_eq!(kept(none, &times), times);
        assert_eq!(kept(Retention { last: 2, ..none }, &times), times[3..]);
        assert_eq!(kept(Retention { hourly: 1, ..none }, &times), times[4..]);
        assert_eq!(kept(Retention { daily: 2, ..none }, &times), [times[2], times[4]]);
        assert_eq!(kept(Retention { weekly: 2, ..none }, &times), [times[1], times[4]]);
        assert_eq!(kept(Retention { monthly: 2, ..none }, &times), [times[2], times[4]]);
        assert_eq!(kept(Retention { yearly: 3, ..none }, &times), [times[0], times[2], times[4]]);
        assert!(kept(Retention { last: 1, ..none }, &[]).is_empty());
    }

    #[test]
    fn empty_snapshots_push_out_only_each_other() {
        let times = [
            "2025-01-01T00",
            "2025-01-02T00",
            "2025-01-03T00",
            "2025-01-03T01!",
            "2025-01-04T00!",
            "2025-01-05T00!",
        ];
        let daily = Retention { daily: 2, ..Retention::default() };
        assert_eq!(kept(daily, &times), [times[1], times[2], times[4], times[5]]);
    }
}
