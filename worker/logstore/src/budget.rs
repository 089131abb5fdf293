//! Decides which segments go. Does no I/O.

use std::collections::BTreeMap;

use skep_model::TaskId;

use crate::failures::FailureSeries;
use crate::segment::{Segment, SegmentFile};

/// Segments that are kept for one service. It bounds the time and memory of a search.
pub(crate) const SEGMENTS_MAX: usize = 10_000;

/// The most that one service may use, so that all fit into the budget. Those that use less lose nothing.
pub(crate) fn fair_share(usage: impl Iterator<Item = u64>, budget: u64) -> u64 {
    let mut usage: Vec<u64> = usage.collect();
    usage.sort_unstable();
    let mut left = budget;
    for (others, used) in (1..=usage.len() as u64).rev().zip(usage) {
        if used > left / others {
            return left / others;
        }
        left -= used;
    }
    u64::MAX
}

/// Takes the segments that must go out of `files`, until the rest is within all limits.
///
/// The oldest go first, and last of all the end of each task that began a series of failures. If there are too many, the
/// repeats of such a series go before anything else: a crash loop must not push out what came before it.
pub(crate) fn surplus(
    files: &mut Vec<SegmentFile>,
    series: &[FailureSeries],
    oldest_ns: u64,
    bytes_max: u64,
) -> Vec<SegmentFile> {
    let causes = causes(files, series);
    let is_cause = |file: &SegmentFile| causes.get(&file.segment.task) == Some(&file.segment);
    let is_repeat = |file: &SegmentFile| {
        series.iter().any(|one| (one.first.at_ns..one.last_ns).contains(&file.segment.key.begin_ns))
    };
    let is_old = |file: &mut SegmentFile| !file.is_shared && file.written_ns < oldest_ns && !is_cause(file);
    let mut gone: Vec<_> = files.extract_if(.., is_old).collect();

    files.sort_by_key(|file| {
        (file.is_shared, is_cause(file), !is_repeat(file), file.written_ns, file.segment)
    });
    let complete = files.partition_point(|file| !file.is_shared);
    gone.extend(files.drain(..complete.saturating_sub(SEGMENTS_MAX)));

    files.sort_by_key(|file| (file.is_shared, is_cause(file), file.written_ns, file.segment));
    let mut excess = files.iter().map(SegmentFile::disk_bytes).sum::<u64>().saturating_sub(bytes_max);
    let over = files.iter().take_while(|file| {
        let is_over = excess > 0;
        excess = excess.saturating_sub(file.disk_bytes());
        is_over
    });
    let over = over.count();
    gone.extend(files.drain(..over));
    gone
}

/// The last segment of each task that began a series.
fn causes(files: &[SegmentFile], series: &[FailureSeries]) -> BTreeMap<TaskId, Segment> {
    let last = |task: TaskId| files.iter().map(|file| file.segment).filter(|one| one.task == task).max();
    series.iter().filter_map(|one| last(one.task.parse().ok()?)).map(|last| (last.task, last)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::failures::TaskFailure;
    use crate::segment::{BLOCK_BYTES, SegmentKey};

    /// One segment of one block for each task. The task's number is also its time.
    fn files(tasks: u64) -> Vec<SegmentFile> {
        let file = |number: u64| SegmentFile {
            segment: Segment {
                task: TaskId::new(number.into()),
                slot: 1,
                key: SegmentKey { begin_ns: number, serial: 0 },
            },
            is_compressed: true,
            is_shared: false,
            bytes: 1,
            written_ns: number,
        };
        (0..tasks).map(file).collect()
    }

    fn series(first: u64, last_ns: u64) -> [FailureSeries; 1] {
        let (task, first) =
            (TaskId::new(first.into()), TaskFailure { at_ns: first, ..TaskFailure::default() });
        [FailureSeries { task: task.to_string(), first, last_ns, ..FailureSeries::default() }]
    }

    fn times(files: Vec<SegmentFile>) -> Vec<u64> {
        files.iter().map(|file| file.written_ns).collect()
    }

    #[test]
    fn only_the_largest_services_give_way() {
        assert_eq!(fair_share([10, 500, 20].into_iter(), 100), 70);
        assert_eq!(fair_share([10, 500, 300].into_iter(), 100), 45);
        assert_eq!(fair_share([50, 50].into_iter(), 100), u64::MAX);
        assert_eq!(fair_share([1].into_iter(), 0), 0);
    }

    #[test]
    fn the_oldest_go_first_and_a_first_failure_last() {
        assert_eq!(times(surplus(&mut files(5), &series(1, 4), 0, 2 * BLOCK_BYTES)), [0, 2, 3]);
        assert_eq!(times(surplus(&mut files(5), &series(1, 4), 3, u64::MAX)), [0, 2]);
        assert_eq!(times(surplus(&mut files(3), &series(1, 2), 0, 0)), [0, 2, 1]);
    }

    #[test]
    fn a_long_crash_loop_loses_its_early_repeats() {
        let tasks = SEGMENTS_MAX as u64 + 2;
        assert_eq!(times(surplus(&mut files(tasks), &series(5, tasks), 0, u64::MAX)), [6, 7]);
    }

    #[test]
    fn what_a_container_still_has_stays() {
        let mut files = files(2);
        files[0].is_shared = true;
        assert_eq!(times(surplus(&mut files, &[], 9, 0)), [1]);
    }
}
