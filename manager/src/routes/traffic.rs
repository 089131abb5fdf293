//! The requests that all proxies have counted: the latest of each route, and all of each canary's trial.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use skep_model::{RouteTraffic, ServiceId, Traffic};

use super::table::Table;

/// How far back the figures of a route go.
const KEPT: Duration = Duration::from_secs(60);
/// Requests within this time are forgotten together.
const STEP: Duration = Duration::from_secs(5);

#[derive(Debug, Default)]
pub(super) struct TrafficLog {
    /// The uptime at which each step began, and its requests by route.
    steps: VecDeque<(Duration, BTreeMap<String, Traffic>)>,
    /// By service and the canary's version.
    pub(super) trials: BTreeMap<(ServiceId, u64), Trial>,
}

/// The requests since a canary began to get its share.
#[derive(Clone, Debug, Default)]
pub(super) struct Trial {
    pub(super) began: Duration,
    pub(super) old: Traffic,
    pub(super) new: Traffic,
}

impl TrafficLog {
    pub(super) fn count(&mut self, table: &Table, counted: Vec<RouteTraffic>, now: Duration) {
        self.steps.retain(|(began, _)| now.saturating_sub(*began) < KEPT);
        for RouteTraffic { route, version, traffic } in counted {
            let Some(served) = table.routes.get(&route) else { continue };
            if let (Some(trial), Some(version)) =
                (self.trials.get_mut(&(served.service, served.canary)), version)
            {
                (if version == served.canary { &mut trial.new } else { &mut trial.old }).add(&traffic);
            }
            if self.steps.back().is_none_or(|(began, _)| now.saturating_sub(*began) >= STEP) {
                self.steps.push_back((now, BTreeMap::new()));
            }
            if let Some((_, step)) = self.steps.back_mut() {
                step.entry(route).or_default().add(&traffic);
            }
        }
    }

    /// The latest requests of each route, and the time in which they came.
    pub(super) fn recent(&self, now: Duration) -> (Vec<RouteTraffic>, Duration) {
        let (mut sums, mut period) = (BTreeMap::<&String, Traffic>::new(), STEP);
        for (began, step) in self.steps.iter().filter(|(began, _)| now.saturating_sub(*began) < KEPT) {
            period = period.max(now.saturating_sub(*began));
            step.iter().for_each(|(route, traffic)| sums.entry(route).or_default().add(traffic));
        }
        let each = sums.into_iter().map(|(route, traffic)| RouteTraffic {
            route: route.clone(),
            version: None,
            traffic,
        });
        (each.collect(), period)
    }
}
