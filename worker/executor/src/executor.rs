//! The interface to a machine that runs containers.

use std::collections::BTreeSet;
use std::sync::Arc;

use skep_macros::boxed_async;
use skep_model::{
    AssignedContent, CallPiece, Checkup, ContentKey, EndpointTable, HostRanges, NodeCall, NodeDescription,
    NodeReport, PathReport, TaskAssignment, TaskId,
};
use skep_runtime::Duplex;

use crate::{Controller, ControllerError};

/// A machine that runs tasks and provides their network.
#[boxed_async]
pub trait Executor: Send + Sync {
    /// Describes the machine: its resources, platform and capabilities.
    async fn describe(&self) -> Result<NodeDescription, ControllerError>;

    /// As in [`NodeDescription::host_id`].
    fn host_id(&self) -> u64 {
        0
    }

    /// Whether a task has first written to a place since the last description.
    fn has_undescribed_data(&self) -> bool {
        false
    }

    /// Waits until the last description is outdated in a way that managers must learn about soon.
    async fn description_changed(&self) {
        std::future::pending().await
    }

    /// The machine's addresses and routes as they are now; none if they cannot be read.
    async fn ranges(&self) -> Option<HostRanges> {
        None
    }

    /// Whether the machine is about to stop, so that its tasks must move to other nodes.
    fn is_leaving(&self) -> bool {
        false
    }

    /// Notes whether managers give this machine new tasks. While they do not, it ends no task for being unhealthy.
    fn set_takes_tasks(&self, _takes_tasks: bool) {}

    /// Lets tasks with a lease start and run until [`skep_model::deadlines::TASK_LEASE`] after the leader was asked, which
    /// was `_age` ago. The machine ends them then, whatever becomes of the agent.
    async fn renew_lease(&self, _age: std::time::Duration) {}

    /// The controller for a task. It finds the task's container if there is one already.
    async fn controller(&self, assignment: &TaskAssignment) -> Result<Arc<dyn Controller>, ControllerError>;

    /// Configures the machine's network according to a whole or partial table. The configuration is in effect
    /// when this returns. After an error the network is unchanged, and the next table must be a whole one.
    async fn apply_endpoints(&self, table: &EndpointTable) -> Result<(), ControllerError>;

    /// Adds secrets and configs that tasks will need, and deletes those in `_gone`. With `_complete`, `_new`
    /// replaces everything. They stay in memory.
    async fn apply_contents(&self, _new: Vec<AssignedContent>, _gone: &[ContentKey], _complete: bool) {}

    /// Answers a user's call for as long as anybody listens: first confirms that it has begun, then sends the
    /// output.
    async fn serve(&self, _call: NodeCall, line: Duplex<CallPiece>) {
        let reason = "this node does not support this call".to_owned();
        // An error here means that nobody listens any more.
        let _ = line.outgoing.send(CallPiece::Failed { missing: false, exit_code: None, reason }).await;
    }

    /// Removes the containers of all tasks that are not in this list.
    async fn retain(&self, tasks: &BTreeSet<TaskId>) -> Result<(), ControllerError>;

    /// Checks the machine and the network paths to all other nodes now; takes a few seconds at most. If the
    /// checkup asks for a repair, also repairs what it can. The caller fills in the clock.
    async fn check(&self, _checkup: &Checkup) -> NodeReport {
        NodeReport::default()
    }

    /// Waits until the network paths, as measured in the background, differ from those of version `_seen` (0
    /// for none). Returns them with their version.
    async fn next_paths(&self, _seen: u64) -> (u64, Vec<PathReport>) {
        std::future::pending().await
    }
}
