//! What the leader knows of the nodes' proxies: what they should serve, and what they have confirmed.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use skep_model::{Kind, NodeId, NodeProblem, ProxyReport, ProxyStatus, Task, limits};
use skep_runtime::Latest;
use skep_store::View;

use super::table::Table;
use super::traffic::TrafficLog;

/// How long a proxy gets to learn that a task is to stop.
const TABLE_APPLIED: Duration = Duration::from_secs(2);

#[derive(Debug)]
pub(crate) struct Proxies {
    pub(super) table: Latest<Table>,
    /// Changes with the services, secrets, certificates and settings of a swarm that has routes.
    pub(super) wishes: Latest<()>,
    /// Changes when a proxy confirms something, or goes away.
    pub(crate) confirmed: Latest<()>,
    /// The store's version that `table` is for.
    seen: Mutex<u64>,
    /// The last report on each stream, without its traffic. A node may have a dead stream beside its new one.
    reports: Mutex<BTreeMap<NodeId, (u64, ProxyReport)>>,
    /// The nodes whose streams have ended, as with each new session. Their proxies go on serving. Locked after `reports`.
    reconnecting: Mutex<BTreeSet<NodeId>>,
    traffic: Mutex<TrafficLog>,
}

impl Default for Proxies {
    fn default() -> Self {
        let (table, wishes, confirmed) = (Latest::new(Table::default()), Latest::new(()), Latest::new(()));
        Self {
            table,
            wishes,
            confirmed,
            seen: Mutex::default(),
            reports: Mutex::default(),
            reconnecting: Mutex::default(),
            traffic: Mutex::default(),
        }
    }
}

impl Proxies {
    /// Brings the table up to this view.
    pub(crate) fn refresh(&self, view: &View) {
        if !view.has_routes() && self.table.read(|table| table.routes.is_empty()) {
            return;
        }
        let mut seen = self.seen.lock();
        if view.version() <= *seen {
            return;
        }
        if let Some(next) = self.table.get().after(view, *seen) {
            self.table.set(next);
        }
        if [Kind::Service, Kind::Secret, Kind::Certificate, Kind::Cluster]
            .iter()
            .any(|kind| view.changed_at(*kind) > *seen)
        {
            self.wishes.set(());
        }
        *seen = view.version();
    }

    /// Whether a proxy may still have open requests to a task that is to stop.
    pub(crate) fn still_use(&self, view: &View, task: &Task) -> bool {
        self.refresh(view);
        let is_leaving = |table: &Table| {
            table.leaving.get(&task.service).is_some_and(|all| all.iter().any(|it| it.task == task.id))
        };
        // A node that shuts down counts as down, but its proxy still serves.
        let counts =
            |node: NodeId| task.node == Some(node) || view.node(node).is_some_and(|node| node.may_be_up());
        if !self.table.read(is_leaving) {
            return false;
        }
        let reports = self.reports.lock();
        let mut reconnecting = self.reconnecting.lock();
        reconnecting.retain(|node| {
            !reports.contains_key(node) && view.node(*node).is_some_and(|node| node.may_be_up())
        });
        !reconnecting.is_empty()
            || reports.iter().any(|(node, (_, report))| counts(*node) && !report.drained.contains(&task.id))
    }

    /// How long the open requests of a task may delay its stop. That is brief if new ones wait for its successor.
    pub(crate) fn drain_time(&self, view: &View, task: &Task) -> Duration {
        let grace = view.task_spec(task).and_then(|spec| spec.task.container.stop_grace);
        let table = self.table.get();
        if !table.awaits_task(task.service) {
            return grace.unwrap_or(limits::REQUEST_DRAIN_DEFAULT).max(TABLE_APPLIED);
        }
        let is_applied = self.all_serve(view, task.meta.version.min(table.version));
        let least = if is_applied { limits::REQUEST_DRAIN_BRIEF } else { TABLE_APPLIED };
        grace.unwrap_or_default().clamp(least, limits::REQUEST_DRAIN_HOLDING_MAX)
    }

    /// Whether all nodes that are up serve this version of the table.
    pub(super) fn all_serve(&self, view: &View, version: u64) -> bool {
        let reports = self.reports.lock();
        let mut nodes = view.nodes().filter(|node| node.may_be_up());
        nodes.all(|node| reports.get(&node.id).is_some_and(|(_, report)| report.applied >= version))
    }

    pub(crate) fn status(&self, now: Duration) -> ProxyStatus {
        self.traffic().forget_replaced_releases(&self.table.get());
        let (traffic, period) = self.traffic().recent(now);
        let judged = self.traffic().judged(&self.table.get(), now);
        let reports = self.reports.lock();
        let problems = reports.iter().flat_map(|(node, (_, report))| {
            report.problems.iter().map(|problem| NodeProblem { node: *node, problem: problem.clone() })
        });
        ProxyStatus { traffic, period, judged, problems: problems.collect() }
    }

    pub(super) fn traffic(&self) -> MutexGuard<'_, TrafficLog> {
        self.traffic.lock()
    }

    /// Notes a stream with this number, which replaces the node's earlier one.
    pub(super) fn opened(&self, node: NodeId, stream: u64) {
        self.reports.lock().insert(node, (stream, ProxyReport::default()));
    }

    pub(super) fn reported(&self, (node, stream): (NodeId, u64), mut report: ProxyReport, now: Duration) {
        self.traffic().count(&self.table.get(), node, std::mem::take(&mut report.traffic), now);
        if let Some(known) =
            self.reports.lock().get_mut(&node).filter(|known| known.0 == stream && known.1 != report)
        {
            known.1 = report;
            self.confirmed.set(());
        }
    }

    pub(super) fn closed(&self, node: NodeId, stream: u64) {
        let mut reports = self.reports.lock();
        reports.retain(|known, (number, _)| (*known, *number) != (node, stream));
        self.reconnecting.lock().insert(node);
        drop(reports);
        self.confirmed.set(());
    }
}
