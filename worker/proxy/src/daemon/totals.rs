//! Adds up the counters of all processes, so that they do not fall when a retired one ends.

use std::collections::BTreeMap;

use crate::routing::versions_by_route;
use crate::{Stats, Table};

#[derive(Debug, Default)]
pub(super) struct CounterTotals {
    /// What each generation reported last.
    reports: BTreeMap<u64, Stats>,
}

impl CounterTotals {
    /// Takes the reports of all processes that still run.
    pub(super) fn sum(&mut self, running: Vec<(u64, Stats)>) -> Stats {
        for report in self.reports.values_mut() {
            report.connections = 0;
            report.routes.iter_mut().for_each(|route| route.counts.open = 0);
        }
        self.reports.extend(running);
        let mut sum = Stats::default();
        self.reports.values().for_each(|report| sum.add(report));
        sum
    }

    pub(super) fn keep_only(&mut self, table: &Table) {
        let versions = versions_by_route(table);
        for report in self.reports.values_mut() {
            report.routes.retain(|one| {
                let known = versions.get(one.route.as_str());
                known.is_some_and(|known| one.version.is_none_or(|version| known.contains(&version)))
            });
        }
    }
}
