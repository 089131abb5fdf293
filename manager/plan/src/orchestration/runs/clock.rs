//! Keeps account of the ticks of a schedule, also if the clock jumps or leaders disagree about the time.

use std::time::Duration;

use skep_model::{JobHistory, Period, RunRecord, RunResult, Ticks, Timestamp};

/// If the next tick was computed later than this from now, the clock has gone back.
pub(super) const CLOCK_SLACK: Duration = Duration::from_secs(5);
/// Number of periods that are remembered. Above it the oldest are joined, with the missed ticks between them.
const PERIODS_MAX: usize = 16;
/// Missed ticks are counted up to this number.
const MISSES_COUNTED: usize = 1_000;
const NO_TICK: Timestamp = Timestamp::from_nanos(u64::MAX);

/// A job's ticks at one time.
pub(super) struct Clock<'a> {
    pub(super) ticks: Ticks,
    pub(super) runs: &'a mut JobHistory,
    pub(super) now: Timestamp,
}

impl Clock<'_> {
    /// Computes the next tick of a new schedule, and again after the clock has gone back. Otherwise a leader whose clock
    /// was a year ahead would silence the job for a year.
    pub(super) fn set(&mut self) {
        if self.runs.next_at == Timestamp::NEVER || self.runs.planned_at > self.now.plus(CLOCK_SLACK) {
            self.look_ahead();
        }
    }

    /// The latest tick that is due, unless it is later than this.
    pub(super) fn due(&self, catch_up: Duration) -> Option<Timestamp> {
        let is_open = |tick: &Timestamp| *tick >= self.runs.next_at && self.period_of(*tick).is_none();
        self.ticks.latest(self.now).filter(is_open).filter(|tick| self.now.since(*tick) <= catch_up)
    }

    /// Moves on to the present. `taken` is used up; the other ticks until now are recorded as missed.
    pub(super) fn pass(&mut self, taken: Option<Timestamp>) {
        let all = std::iter::successors(Some(self.runs.next_at), |tick| self.free_after(*tick));
        let missed =
            all.take_while(|tick| *tick <= self.now && Some(*tick) != taken).take(MISSES_COUNTED).count();
        if missed > 0 {
            let why = "the swarm had no leader, a clock jumped, or the run before went on for too long";
            self.runs.add(without_run(RunResult::Missed, self.runs.next_at, missed, why, self.now));
        }
        if let Some(tick) = taken {
            self.use_up(tick);
        }
        self.look_ahead();
    }

    fn look_ahead(&mut self) {
        self.runs.next_at = self.free_after(self.now).unwrap_or(NO_TICK);
        self.runs.planned_at = self.now;
    }

    /// The first tick after this time that has not been used.
    fn free_after(&self, time: Timestamp) -> Option<Timestamp> {
        let mut tick = self.ticks.after(time)?;
        while let Some(period) = self.period_of(tick) {
            tick = self.ticks.after(period.last)?;
        }
        Some(tick)
    }

    fn period_of(&self, tick: Timestamp) -> Option<&Period> {
        self.runs.used.iter().find(|period| (period.first..=period.last).contains(&tick))
    }

    /// Remembers that the tick was used, so that it does not run again if the clock goes back. Adjacent ticks form one
    /// period.
    fn use_up(&mut self, tick: Timestamp) {
        let used = &mut self.runs.used;
        let place = used.partition_point(|period| period.last < tick);
        let before = place.checked_sub(1).and_then(|index| used.get_mut(index));
        match before.filter(|period| self.ticks.after(period.last) == Some(tick)) {
            Some(period) => period.last = tick,
            None => used.insert(place, Period { first: tick, last: tick }),
        }
        if used.len() > PERIODS_MAX {
            let oldest = used.remove(0);
            used[0].first = oldest.first;
        }
    }
}

/// The record of ticks that got no run.
pub(super) fn without_run(
    result: RunResult,
    due_at: Timestamp,
    ticks: usize,
    why: &str,
    now: Timestamp,
) -> RunRecord {
    RunRecord {
        result,
        due_at,
        ticks: ticks as u64,
        message: why.into(),
        ended_at: now,
        ..RunRecord::default()
    }
}
