//! Carries out the managers' orders about volumes, and reports on them.
//!
//! Work goes on while there is no session, so that a change of leader does not start a long copy again. Nothing is stored:
//! after a restart, the managers give the open orders again.

use std::collections::BTreeMap;
use std::sync::Arc;

use skep_executor::VolumeWorker;
use skep_model::{OrderReport, VolumeDuties, VolumeOrder};
use skep_runtime::Task;

use crate::manager::{Manager, SessionError};
use crate::task_context::{OrderReports, TaskContext};

/// Follows the node's duties. Never ends.
pub(crate) async fn follow(shared: &TaskContext, worker: Option<Arc<dyn VolumeWorker>>) {
    let Some(worker) = worker else { return std::future::pending().await };
    let working = async {
        let mut known = KnownDuties::default();
        let mut running = BTreeMap::<u64, Task<()>>::new();
        loop {
            let orders = next_duties(shared, &mut known).await.orders;
            let is_open = |id: &u64| orders.iter().any(|order| order.id == *id);
            running.retain(|id, _| is_open(id));
            shared.orders.update(|reports| reports.retain(|id, _| is_open(id)));
            for order in orders {
                running.entry(order.id).or_insert_with(|| {
                    shared
                        .env
                        .spawn("volume order", carry_out(Arc::clone(&worker), order, shared.orders.clone()))
                });
            }
        }
    };
    // Apart from the orders, because it can take long to remove a copy.
    let keeping = async {
        let mut known = KnownDuties::default();
        loop {
            worker.keep(&next_duties(shared, &mut known).await).await;
        }
    };
    futures::future::join::<_, _>(working, keeping).await.0
}

#[derive(Default)]
struct KnownDuties {
    /// The version of the last view of the swarm that was looked at.
    version: u64,
    duties: Option<VolumeDuties>,
}

/// Waits for duties that differ from the `known` ones, and remembers them there.
async fn next_duties(shared: &TaskContext, known: &mut KnownDuties) -> VolumeDuties {
    loop {
        let (version, view) = shared.swarm.changed(known.version).await;
        known.version = version;
        if let Some(duties) = view.and_then(|view| view.volumes)
            && known.duties.as_ref() != Some(&duties)
        {
            known.duties = Some(duties.clone());
            return duties;
        }
    }
}

async fn carry_out(worker: Arc<dyn VolumeWorker>, order: VolumeOrder, reports: OrderReports) {
    let note = |report| reports.update(|reports| drop(reports.insert(order.id, (order.group, report))));
    let progress =
        |done_bytes, total_bytes| note(OrderReport { done_bytes, total_bytes, ..OrderReport::default() });
    let report = worker.carry_out(&order, &progress).await;
    for error in report.failures.values().chain([&report.error]).filter(|error| !error.is_empty()) {
        tracing::warn!(volumes = order.volumes.join(","), step = ?order.step, error, "work on volumes failed");
    }
    note(OrderReport { done: true, ..report });
}

/// Sends each report once in a session. Returns when that fails.
pub(crate) async fn send_reports(shared: &TaskContext, manager: &dyn Manager) -> SessionError {
    let (mut seen, mut reports) = shared.orders.get_versioned();
    let mut sent = BTreeMap::new();
    loop {
        let unsent = reports.iter().filter(|(order, entry)| sent.get(*order) != Some(*entry));
        for (order, (group, report)) in unsent {
            if let Err(error) = manager.report_order(*group, *order, report).await {
                return error;
            }
        }
        sent = reports;
        (seen, reports) = shared.orders.changed(seen).await;
    }
}
