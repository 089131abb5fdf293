//! What all tasks of an agent share.

use std::collections::BTreeMap;
use std::sync::Arc;

use skep_executor::Executor;
use skep_model::{Checkup, OrderReport, SwarmView, VolumeGroupId};
use skep_runtime::{Env, Latest};

use crate::contact::Contact;
use crate::disk::WatchedDisk;
use crate::reporter::Outbox;
use crate::table_writer::TableWriter;
use crate::writers::Stopping;

/// State shared by all tasks of an agent.
#[derive(Clone)]
pub(crate) struct TaskContext {
    pub(crate) env: Env,
    pub(crate) executor: Arc<dyn Executor>,
    pub(crate) storage: Arc<WatchedDisk>,
    pub(crate) outbox: Outbox,
    pub(crate) contact: Contact,
    pub(crate) swarm: Latest<Option<SwarmView>>,
    /// Endpoint tables that are being written to disk.
    pub(crate) tables: TableWriter,
    /// The latest checkup requested by managers.
    pub(crate) checkup: Latest<Option<Checkup>>,
    pub(crate) stopping: Stopping,
    pub(crate) orders: OrderReports,
}

/// The latest report on each open order.
pub(crate) type OrderReports = Latest<BTreeMap<u64, (VolumeGroupId, OrderReport)>>;
