//! The requests that all proxies have counted: the latest of each route, and all of each new version's trial.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use imbl::OrdMap;
use imbl::ordmap::DiffItem;
use skep_model::{NodeId, RouteTraffic, ServiceId, Traffic};

use super::last_requests::LastRequests;
use super::table::Table;

/// How far back the figures of a route go.
const KEPT: Duration = Duration::from_secs(60);
/// Requests within this time are forgotten together.
const STEP: Duration = Duration::from_secs(5);

#[derive(Debug, Default)]
pub(super) struct TrafficLog {
    /// The uptime at which each step began, and its requests by route.
    steps: VecDeque<(Duration, BTreeMap<String, Traffic>)>,
    /// The proven spec version of each service, when its figures began.
    proven: OrdMap<ServiceId, u64>,
    /// By route.
    last: BTreeMap<String, LastRequests>,
    /// By service and the new version.
    pub(super) trials: BTreeMap<(ServiceId, u64), Trial>,
}

/// The requests since a new version began to get some.
#[derive(Clone, Debug, Default)]
pub(super) struct Trial {
    pub(super) began: Duration,
    /// The last requests before that.
    pub(super) before: Traffic,
    pub(super) old: Traffic,
    pub(super) new: Traffic,
    /// The nodes that have reported since it began. For a canary, a node's first report does not count: it reaches back to when only
    /// the old version served, so a fault that has just begun would look like the canary's.
    pub(super) nodes: BTreeSet<NodeId>,
}

impl TrafficLog {
    pub(super) fn begin_trials(&mut self, table: &Table, now: Duration) {
        for (service, version) in &table.compared {
            self.trials.entry((*service, *version)).or_insert_with(|| {
                let mut before = Traffic::default();
                for (_, last) in
                    self.last.iter().filter(|(route, _)| table.service_of(route) == Some(*service))
                {
                    before.add(&last.sum(now));
                }
                Trial { began: now, before, ..Trial::default() }
            });
        }
    }

    /// Drops the figures with errors of a route when another release of its service is proven, as after a rollback.
    pub(super) fn forget_replaced_releases(&mut self, table: &Table) {
        for difference in self.proven.diff(&table.proven) {
            if let DiffItem::Update { old: (service, 1..), .. } = difference {
                self.last.retain(|route, _| table.service_of(route).is_some_and(|own| own != *service));
                for (_, step) in &mut self.steps {
                    step.retain(|route, traffic| {
                        traffic.errors == 0
                            || table.routes.get(route).is_some_and(|served| served.service != *service)
                    });
                }
            }
        }
        self.proven = table.proven.clone();
    }

    pub(super) fn count(&mut self, table: &Table, node: NodeId, counted: Vec<RouteTraffic>, now: Duration) {
        self.steps.retain(|(began, _)| now.saturating_sub(*began) < KEPT);
        self.forget_replaced_releases(table);
        self.begin_trials(table, now);
        let has_figures = !counted.is_empty();
        for RouteTraffic { route, version, traffic } in counted {
            let Some(served) = table.routes.get(&route) else { continue };
            let compared = table.compared.get(&served.service).copied().unwrap_or(0);
            if let (Some(trial), Some(version)) = (self.trials.get_mut(&(served.service, compared)), version)
                && (served.canary == 0 || trial.nodes.contains(&node))
            {
                (if version == compared { &mut trial.new } else { &mut trial.old }).add(&traffic);
            }
            // The answers of a version that was taken back, and those in place of any task, say nothing about the tasks that serve.
            let is_of_serving_task = version.is_none_or(|version| [0, compared].contains(&version));
            if is_of_serving_task && !served.backends.is_empty() && !served.paused {
                self.last.entry(route.clone()).or_default().add(&traffic, now);
            }
            if self.steps.back().is_none_or(|(began, _)| now.saturating_sub(*began) >= STEP) {
                self.steps.push_back((now, BTreeMap::new()));
            }
            if let Some((_, step)) = self.steps.back_mut() {
                step.entry(route).or_default().add(&traffic);
            }
        }
        // A report that only confirms a table is sent without reading the counters.
        if has_figures {
            for trial in self.trials.values_mut() {
                trial.nodes.insert(node);
            }
        }
    }

    /// The requests by which each route is judged.
    pub(super) fn judged(&mut self, table: &Table, now: Duration) -> Vec<RouteTraffic> {
        self.last.retain(|route, _| table.routes.contains_key(route));
        let each = self.last.iter().map(|(route, last)| RouteTraffic {
            route: route.clone(),
            version: None,
            traffic: last.sum(now),
        });
        each.collect()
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

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use skep_model::{CanaryState, ServedRoute};
    use skep_plan::judge_canary;

    use super::*;

    #[test]
    fn an_outage_that_begins_just_before_a_trial_is_not_held_against_the_canary() {
        let (service, mut table, mut log) = (ServiceId::new(1), Table::default(), TrafficLog::default());
        let served = ServedRoute {
            route: Default::default(),
            service,
            paused: false,
            users: Default::default(),
            certificate: Default::default(),
            backends: Vec::new(),
            awaits_task: false,
            canary: 2,
            canary_share_ppm: 400_000,
        };
        table.routes.insert("shop".into(), Arc::new(served));
        table.compared.insert(service, 2);
        let of = |version, requests, errors| RouteTraffic {
            route: "shop".into(),
            version: Some(version),
            traffic: Traffic { requests, errors, ..Traffic::default() },
        };
        for node in [1, 2].map(NodeId::new) {
            let (before, during) =
                (vec![of(1, 260, 160), of(2, 40, 40)], vec![of(1, 180, 180), of(2, 120, 120)]);
            for report in [Vec::new(), before, during] {
                log.count(&table, node, report, Duration::ZERO);
            }
        }
        let Trial { old, new, .. } = &log.trials[&(service, 2)];
        assert_eq!(judge_canary(old, new, Duration::ZERO).0, CanaryState::Promoted);
        assert_eq!((old.requests, new.requests), (360, 240));
        assert_eq!(log.recent(Duration::ZERO).0[0].traffic.requests, 1_200, "the route's figures have all");
    }
}
