//! The counters of one route.

use std::collections::BTreeSet;
use std::time::Duration;

use parking_lot::Mutex;

use crate::stats::CLIENT_LEFT;
use crate::{Counts, LATENCY_BOUNDS_MICROS};

#[derive(Default)]
pub(crate) struct RouteCounters {
    versions: Mutex<Vec<Entry>>,
}

struct Entry {
    version: Option<u64>,
    counts: Counts,
    /// The version has left the table. The entry stays while it has open requests.
    removed: bool,
}

impl RouteCounters {
    pub(crate) fn change(&self, version: Option<u64>, change: impl FnOnce(&mut Counts)) {
        let mut versions = self.versions.lock();
        let index = versions.iter().position(|entry| entry.version == version).unwrap_or_else(|| {
            versions.reserve_exact(1);
            versions.push(Entry { version, counts: Counts::default(), removed: false });
            versions.len() - 1
        });
        change(&mut versions[index].counts);
        if versions[index].is_over() {
            versions.remove(index);
        }
    }

    pub(crate) fn answered(&self, version: Option<u64>, status: u16, latency: Duration) {
        let micros = latency.as_micros() as u64;
        let bucket = LATENCY_BOUNDS_MICROS.partition_point(|bound| *bound < micros);
        self.change(version, |counts| {
            counts.requests += 1;
            counts.classes[usize::from(status / 100).clamp(1, 5) - 1] += 1;
            // A route that turns a client away works as it should.
            if version.is_some() || status >= CLIENT_LEFT {
                counts.add_outcome(status);
            }
            counts.latency[bucket] += 1;
            counts.latency_sum_micros += micros;
        });
    }

    pub(super) fn keep_only(&self, known: &BTreeSet<u64>) {
        self.versions.lock().retain_mut(|entry| {
            entry.removed = entry.version.is_some_and(|version| !known.contains(&version));
            !entry.is_over()
        });
    }

    pub(super) fn read(&self) -> Vec<(Option<u64>, Counts)> {
        self.versions.lock().iter().map(|entry| (entry.version, entry.counts.clone())).collect()
    }
}

impl Entry {
    fn is_over(&self) -> bool {
        self.removed && self.counts.open == 0
    }
}
