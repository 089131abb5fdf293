//! A node without containers and without a disk.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use parking_lot::Mutex;
use skep_agent::{StorageError, StoredState, TaskStorage};
use skep_executor::fake::FakeExecutor;
use skep_executor::{Controller, ControllerError, Executor};
use skep_macros::boxed_async;
use skep_model::{EndpointTable, NodeDescription, TaskAssignment, TaskId, TaskStatus};

/// How often each task was started on any node.
#[derive(Clone, Debug, Default)]
pub(crate) struct Started(Arc<Mutex<BTreeMap<TaskId, usize>>>);

impl Started {
    fn note(&self, task: TaskId) {
        *self.0.lock().entry(task).or_default() += 1;
    }

    /// Number of tasks that were started, and of those that were started more than once.
    pub(crate) fn count(&self) -> (usize, usize) {
        let started = self.0.lock();
        (started.len(), started.values().filter(|times| **times > 1).count())
    }
}

#[derive(Debug)]
pub(crate) struct Host {
    pub(crate) fake: FakeExecutor,
    pub(crate) number: usize,
    pub(crate) started: Started,
}

#[boxed_async]
impl Executor for Host {
    async fn describe(&self) -> Result<NodeDescription, ControllerError> {
        // All agents connect from one address, but each node needs its own for the tunnels.
        let data_path_address = format!("172.20.{}.{}", self.number / 250, self.number % 250 + 1);
        let hostname = format!("host{}", self.number);
        Ok(NodeDescription { hostname, data_path_address, ..self.fake.describe().await? })
    }

    async fn controller(&self, assignment: &TaskAssignment) -> Result<Arc<dyn Controller>, ControllerError> {
        self.started.note(assignment.id);
        self.fake.controller(assignment).await
    }

    async fn apply_endpoints(&self, _table: &EndpointTable) -> Result<(), ControllerError> {
        Ok(())
    }

    async fn retain(&self, tasks: &BTreeSet<TaskId>) -> Result<(), ControllerError> {
        self.fake.retain(tasks).await
    }
}

/// The disks of the nodes are not measured.
#[derive(Debug)]
pub(crate) struct NoDisk;

#[boxed_async]
impl TaskStorage for NoDisk {
    async fn load(&self) -> Result<StoredState, StorageError> {
        Ok(StoredState::default())
    }

    async fn update(
        &self,
        _assigned: &[TaskAssignment],
        _forgotten: &[TaskId],
        _endpoints: Option<&EndpointTable>,
    ) -> Result<(), StorageError> {
        Ok(())
    }

    async fn put_ended(&self, _task: TaskId, _status: &TaskStatus) -> Result<(), StorageError> {
        Ok(())
    }
}
