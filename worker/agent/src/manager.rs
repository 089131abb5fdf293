//! The calls between an agent and a manager, independent of gRPC.

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use futures::Stream;
use skep_executor::ControllerError;
use skep_macros::boxed_async;
use skep_model::{
    CallId, CallPiece, HostRanges, NodeDescription, NodeReport, OrderReport, SessionId, TaskId, TaskReport,
    Timestamp, VolumeGroupId,
};
use skep_runtime::Duplex;
use skep_wire::SessionUpdate;
use thiserror::Error;

/// The stream of updates from a manager.
pub type Updates = Pin<Box<dyn Stream<Item = Result<SessionUpdate, SessionError>> + Send>>;

/// A call to a manager failed, or a session ended.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum SessionError {
    /// The manager cannot be reached or is not the leader. Try another one, or try later.
    #[error("the manager cannot be reached: {0}")]
    Unreachable(String),
    /// Another manager leads the swarm, at this address (`host:port`).
    #[error("another manager leads the swarm: {0}")]
    Elsewhere(String),
    /// Too many other nodes wait for a session. Ask again over the same connection.
    #[error("the leader is busy with other nodes that connect")]
    Busy,
    /// The manager does not know the session, or no longer. Open a new one.
    #[error("the manager does not know this session: {0}")]
    NoSession(String),
    /// No error: the node's description has changed, and a new session is needed to report it.
    #[error("this node's description has changed, so it opens a new session")]
    DescriptionChanged,
    /// This node cannot do what the manager asks for.
    #[error("this node cannot follow the manager: {0}")]
    Executor(#[from] ControllerError),
    /// The manager rejects this node.
    #[error("the manager refuses this node: {0}")]
    Refused(String),
}

/// What a node says of itself when it opens a session.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Greeting {
    /// The node's description.
    pub description: NodeDescription,
    /// The node's current time, for comparison with the manager's.
    pub clock: Timestamp,
    /// Whether the node is about to stop, so that its tasks must move to other nodes.
    pub leaving: bool,
    /// The tasks that the node has kept running since an earlier session. Their stop can wait for other nodes.
    pub running_tasks: Vec<TaskId>,
}

/// One manager.
#[boxed_async]
pub trait Manager: Send + Sync {
    /// Opens a session. The stream returns the node's assignments.
    async fn session(&self, greeting: Greeting) -> Result<Updates, SessionError>;

    /// The same manager over a separate connection that is served by the calling thread; none if there is
    /// only one connection.
    fn separate_connection(&self) -> Option<Arc<dyn Manager>> {
        None
    }

    /// Says what the node's clock showed when the first update arrived. With it, the manager can tell a clock
    /// that is behind from a greeting that was late.
    async fn clock(&self, _session: SessionId, _clock: Timestamp) -> Result<(), SessionError> {
        Ok(())
    }

    /// Reports that the host's addresses or routes have changed.
    async fn ranges(&self, _session: SessionId, _ranges: &HostRanges) -> Result<(), SessionError> {
        Ok(())
    }

    /// Keeps the session alive. Returns the time until the next heartbeat.
    async fn heartbeat(&self, session: SessionId, endpoints_version: u64) -> Result<Duration, SessionError>;

    /// Says that the daemon stops while its containers keep running. Returns once the manager has stored it.
    async fn restarting(&self, _host_id: u64) -> Result<(), SessionError> {
        Err(SessionError::Refused("this manager does not wait for restarts".into()))
    }

    /// Reports the status of tasks. Returns once the manager has stored it.
    async fn report(
        &self,
        session: SessionId,
        endpoints_version: u64,
        reports: &[TaskReport],
    ) -> Result<(), SessionError>;

    /// Reports how far this node is with an order about volumes. Returns once the manager has stored it.
    async fn report_order(&self, _: VolumeGroupId, order: u64, _: &OrderReport) -> Result<(), SessionError> {
        Err(SessionError::Refused(format!("order {order}: this manager gives no orders about volumes")))
    }

    /// Answers a call that the manager announced: messages on the line are forwarded to the user.
    async fn answer(&self, call: CallId, _line: Duplex<CallPiece>) -> Result<(), SessionError> {
        Err(SessionError::Refused(format!("call {call}: this manager does not relay calls")))
    }

    /// Reports measurements. `checkup` is the id of the request, or 0 if the node reports on its own.
    async fn diagnose(
        &self,
        session: SessionId,
        checkup: u64,
        report: &NodeReport,
    ) -> Result<(), SessionError>;
}

/// The known managers of the swarm.
#[boxed_async]
pub trait Managers: Send + Sync {
    /// Returns a manager that may be the leader. After a failure, the next call returns another one if there
    /// is any.
    async fn pick(&self) -> Result<Arc<dyn Manager>, SessionError>;

    /// Notes that a manager named the leader's address (`host:port`), so that the next pick is that one.
    fn note_leader(&self, _address: &str) {}
}
