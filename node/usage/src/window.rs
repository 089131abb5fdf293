//! Turns records into the points of a plot. Times are in seconds, and moments count from 1970.

use std::collections::BTreeMap;

use skep_rest::{Load, UsageHistory};

use crate::record::{UsageSample, key};

/// How long details are kept.
pub(crate) const RECENT: u64 = 15 * 60;
/// Time between two readings.
pub(crate) const RECENT_STEP: u64 = 10;
/// How long anything is kept.
pub(crate) const DAY: u64 = 24 * 3600;
/// Time that a record covers once the details are gone.
pub(crate) const DAY_STEP: u64 = 60;
/// Largest number of points in a plot.
const POINTS_MAX: u64 = 180;

/// Whose history is read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Subject {
    /// The whole host.
    Node,
    /// All tasks of the service with this id, also those that are gone.
    Service(String),
    /// The container with this id.
    Container(String),
}

/// The time that a plot covers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Window {
    until: u64,
    step: u64,
    count: u64,
}

impl Window {
    /// The longest one, in seconds.
    pub const SECONDS_MAX: u64 = DAY;

    /// About this many seconds, up to the last reading before `until`. None for 0, and for more than a day.
    pub fn new(seconds: u64, until: u64) -> Option<Self> {
        let unit = if seconds <= RECENT { RECENT_STEP } else { DAY_STEP };
        (1..=DAY).contains(&seconds).then(|| {
            let step = seconds.div_ceil(POINTS_MAX * unit) * unit;
            Self { until: until / unit * unit, step, count: seconds.div_ceil(step) }
        })
    }

    /// A plot in which nothing was measured.
    pub fn empty(self) -> UsageHistory {
        UsageHistory {
            until: self.until,
            step: self.step,
            points: vec![None; self.count as usize],
            missing: Vec::new(),
        }
    }

    pub(crate) fn is_recent(self) -> bool {
        self.step == RECENT_STEP
    }

    /// The points that a time touches, each with the number of seconds that they share.
    fn shares(self, until: u32, seconds: u16) -> impl Iterator<Item = (usize, f32)> {
        let Self { step, count, .. } = self;
        let inside = |moment: u64| (moment + step * count).saturating_sub(self.until).min(step * count);
        let (from, to) = (inside(until.saturating_sub(seconds.into()).into()), inside(until.into()));
        let share = move |at: u64| (at as usize, (to.min((at + 1) * step) - from.max(at * step)) as f32);
        (from / step..to.div_ceil(step)).map(share)
    }
}

/// Collects the records of one subject.
pub(crate) struct Plot {
    window: Window,
    /// Which key of a record counts, and the value that it must have.
    wanted: (fn(&UsageSample) -> u64, u64),
    /// The subject's load for each time that the node has measured, by the end and length of that time.
    loads: BTreeMap<(u32, u16), Load>,
}

impl Plot {
    pub(crate) fn new(subject: &Subject, window: Window) -> Self {
        let wanted: (fn(&UsageSample) -> u64, u64) = match subject {
            Subject::Node => (|record| record.container, 0),
            Subject::Container(id) => (|record| record.container, key(id)),
            Subject::Service(id) => (|record| record.service, key(id)),
        };
        Self { window, wanted, loads: BTreeMap::new() }
    }

    pub(crate) fn add(&mut self, record: &UsageSample) {
        let is_wanted = (self.wanted.0)(record) == self.wanted.1;
        let is_inside = || self.window.shares(record.until, record.seconds).next().is_some();
        if (is_wanted || record.container == 0) && is_inside() {
            let load = self.loads.entry((record.until, record.seconds)).or_default();
            if is_wanted {
                *load = load.beside(record.load);
            }
        }
    }

    pub(crate) fn finish(self) -> UsageHistory {
        let mut sums = vec![(Load::default(), 0.0); self.window.count as usize];
        for ((until, seconds), load) in self.loads {
            for (at, share) in self.window.shares(until, seconds) {
                sums[at] = (sums[at].0.plus(load, share), sums[at].1 + share);
            }
        }
        let mean =
            |(sum, seconds): (Load, f32)| (seconds > 0.0).then(|| Load::default().plus(sum, 1.0 / seconds));
        UsageHistory { points: sums.into_iter().map(mean).collect(), ..self.window.empty() }
    }
}
