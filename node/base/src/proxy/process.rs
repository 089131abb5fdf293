//! Starts the proxy, gives it tables and reads its counters.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr};

use std::path::PathBuf;
use std::time::Duration;

use skep_engine::UnreachableTasks;
use skep_model::{LeavingTask, RouteProblem, RouteTraffic, TaskId, Traffic};
use skep_proxy::{Error, Options, Problem, Proxy, Table};
use skep_runtime::Latest;

const CUT_OFF: &str = "this node reaches no manager, and no task of most services";

/// The requests of each route since the daemon started.
pub(crate) type TrafficByRoute = BTreeMap<String, Traffic>;

#[derive(Clone, Debug)]
pub struct ProxySetup {
    pub(crate) options: Options,
    pub counted: Latest<TrafficByRoute>,
}

impl ProxySetup {
    pub(crate) fn new(directory: PathBuf, program: PathBuf) -> Self {
        let build = skep_process::own_build();
        // The directory is only for those who list processes.
        let arguments = vec!["proxy".into(), directory.clone().into()];
        Self {
            options: Options::new(directory, program, arguments, build),
            counted: Latest::new(TrafficByRoute::new()),
        }
    }

    /// Ends the proxy, and removes its routes and keys from the disk.
    pub(crate) async fn remove(&self) {
        if let Err(error) = Proxy::stop_in(&self.options.directory).await {
            tracing::warn!(%error, "cannot stop the proxy");
        }
    }
}

/// The proxy, while there is something to serve. Dropping this leaves it running.
#[derive(Debug)]
pub(super) struct ProxyProcess {
    setup: ProxySetup,
    table: Table,
    unreachable: UnreachableTasks,
    running: Option<Proxy>,
    /// Whether no manager sends routes.
    is_cut_off: bool,
    /// Whether the proxy has `table`.
    is_applied: bool,
    /// False while the disk refuses it.
    is_stored: bool,
    pub(super) problems: Vec<RouteProblem>,
    /// The counters as they were last read, by route and version.
    read: BTreeMap<(String, Option<u64>), Traffic>,
}

impl ProxyProcess {
    /// Serves the table that is on the disk, if there is one.
    pub(super) async fn resume(setup: ProxySetup) -> Self {
        let stored = Proxy::stored_table(&setup.options.directory).await;
        let table = stored
            .inspect_err(|error| tracing::warn!(%error, "routes wait for a manager"))
            .ok()
            .flatten()
            .unwrap_or_default();
        let mut process = Self {
            setup,
            table,
            unreachable: UnreachableTasks::default(),
            running: None,
            is_cut_off: false,
            is_applied: false,
            is_stored: true,
            problems: Vec::new(),
            read: BTreeMap::new(),
        };
        process.repair().await;
        // These requests were reported before.
        process.traffic().await;
        process.setup.counted.set(TrafficByRoute::new());
        process
    }

    pub(super) fn has_routes(&self) -> bool {
        !self.table.routes.is_empty()
    }

    pub(super) async fn serve(&mut self, table: Table) {
        self.setup.counted.update(|counted| {
            *counted = table
                .routes
                .iter()
                .map(|route| (route.id.clone(), counted.remove(&route.id).unwrap_or_default()))
                .collect();
        });
        (self.table, self.is_applied, self.is_cut_off) = (table, false, false);
        if !self.has_routes() {
            (self.running, self.problems) = Default::default();
            self.setup.remove().await;
        }
        self.repair().await;
    }

    /// Keeps requests away from these tasks.
    pub(super) async fn avoid(&mut self, unreachable: UnreachableTasks) {
        (self.unreachable, self.is_applied) = (unreachable, false);
        self.repair().await;
    }

    /// Keeps the proxy going while no manager answers. Without these calls, it would take the daemon for dead.
    pub(super) async fn tend_alone(&mut self) {
        self.is_applied &=
            std::mem::replace(&mut self.is_cut_off, true) || self.unreachable.avoided.is_empty();
        self.traffic().await;
        self.repair().await;
    }

    /// Starts the proxy if it does not run, and applies a table that it lacks.
    pub(super) async fn repair(&mut self) {
        if !self.has_routes() || (self.is_applied && self.is_stored) {
            return;
        }
        let applied = match self.apply().await {
            Err(Error::Gone) => self.apply().await,
            applied => applied,
        };
        self.is_applied = applied.is_ok();
        let was_stored = std::mem::replace(&mut self.is_stored, true);
        let problem = |problem| match problem {
            Problem::Route { id, reason } => Some(RouteProblem { route: id, reason }),
            Problem::Certificate { names, reason } => Some(RouteProblem { route: names.concat(), reason }),
            // The routes work, and the disk has a finding of its own.
            Problem::NotStored { reason } => {
                if was_stored {
                    tracing::warn!(
                        reason,
                        "the proxy serves, but would lack its latest routes after a reboot"
                    );
                }
                self.is_stored = false;
                None
            }
        };
        let problems = match applied {
            Ok(problems) => problems.into_iter().filter_map(problem).collect(),
            Err(error) => vec![RouteProblem { route: String::new(), reason: error.to_string() }],
        };
        for RouteProblem { route, reason } in
            problems.iter().filter(|problem| !self.problems.contains(problem))
        {
            tracing::error!(route, reason, "this node cannot serve a route");
        }
        self.problems = problems;
    }

    async fn apply(&mut self) -> Result<Vec<Problem>, Error> {
        let addresses = |all: &BTreeSet<Ipv4Addr>| all.iter().copied().map(IpAddr::V4).collect();
        (self.table.unreachable, self.table.lost) =
            (addresses(&self.unreachable.avoided), addresses(&self.unreachable.lost));
        let is_useless = self.is_cut_off && lacks_most_tasks(&self.table);
        if self.table.unhealthy.as_deref().is_none_or(|reason| reason == CUT_OFF) {
            self.table.unhealthy = is_useless.then(|| CUT_OFF.into());
        }
        let proxy = match self.running.take() {
            Some(proxy) => proxy,
            None => Proxy::open(&self.setup.options, &self.table).await?,
        };
        let applied = proxy.apply(&self.table).await;
        self.running = Some(proxy).filter(|_| !matches!(applied, Err(Error::Gone)));
        applied
    }

    /// Those of these tasks to which there is no open request.
    pub(super) async fn drained(&self, leaving: &[LeavingTask]) -> Vec<TaskId> {
        let mut drained = Vec::new();
        for LeavingTask { task, address } in leaving {
            let is_used = match &self.running {
                Some(proxy) => matches!(proxy.drained((*address).into(), Duration::ZERO).await, Ok(false)),
                None => false,
            };
            drained.extend((!is_used).then_some(*task));
        }
        drained
    }

    /// The requests since the last call. It also notices a proxy that has ended.
    pub(super) async fn traffic(&mut self) -> Vec<RouteTraffic> {
        let Some(proxy) = &self.running else { return Vec::new() };
        let stats = match proxy.stats().await {
            Ok(stats) => stats,
            Err(error) => {
                tracing::warn!(%error, "the proxy does not answer, and is started again");
                (self.running, self.is_applied) = (None, false);
                return Vec::new();
            }
        };
        let (mut before, mut news) = (std::mem::take(&mut self.read), Vec::new());
        for one in stats.routes {
            let (key, counts) = ((one.route, one.version), one.counts);
            let all = Traffic {
                requests: counts.requests,
                errors: counts.errors,
                client_errors: counts.client_errors,
                abandoned: counts.abandoned,
                latency: counts.latency.into(),
                latency_sum_micros: counts.latency_sum_micros,
            };
            let traffic = all.since(&before.remove(&key).unwrap_or_default());
            if traffic.requests + traffic.unsuccessful() > 0 {
                news.push(RouteTraffic { route: key.0.clone(), version: key.1, traffic });
            }
            self.read.insert(key, all);
        }
        self.setup.counted.update(|counted| {
            news.iter().for_each(|it| counted.entry(it.route.clone()).or_default().add(&it.traffic))
        });
        news
    }
}

/// That managers are gone is not enough to leave a node out: when they lose their quorum, all nodes still serve.
fn lacks_most_tasks(table: &Table) -> bool {
    let pools = || table.pools.iter().filter(|pool| !pool.backends.is_empty());
    let lacking =
        pools().filter(|pool| pool.backends.iter().all(|task| table.unreachable.contains(&task.address)));
    2 * lacking.count() > pools().count()
}

#[cfg(test)]
mod tests {
    use skep_proxy::{Backend, Pool};

    use super::*;

    #[test]
    fn a_node_is_useless_when_most_services_have_no_task_within_its_reach() {
        let address = |number: &u8| IpAddr::from([10, 0, 0, *number]);
        let pool = |tasks: &[u8]| Pool {
            backends: tasks
                .iter()
                .map(|task| Backend { address: address(task), port: 80, version: 0 })
                .collect(),
            ..Pool::default()
        };
        let lacks = |gone: &[u8]| {
            let pools = [&[1, 2][..], &[3], &[4], &[], &[]].map(pool).into();
            lacks_most_tasks(&Table {
                pools,
                unreachable: gone.iter().map(address).collect(),
                ..Table::default()
            })
        };
        assert_eq!([&[][..], &[1, 3], &[1, 2, 3]].map(lacks), [false, false, true]);
    }
}
