//! Why an agent's request failed.

use skep_model::{NodeId, SessionId};
use skep_store::WriteError;
use thiserror::Error;

/// An agent's request failed.
#[derive(Debug, Error)]
pub enum DispatchError {
    /// The node is not or no longer part of the swarm.
    #[error("node {0} is not part of the swarm")]
    UnknownNode(NodeId),
    /// The caller has the key of the node with this host name, but is another host.
    #[error(
        "this host is a copy of the node {0}: run \"skep swarm leave --force\" here, and join again. If the node was \
         moved here and has not run elsewhere since, it is accepted once it is shown as down"
    )]
    Cloned(String),
    /// The session is not the node's current one.
    #[error("session {0} is not open")]
    NoSession(SessionId),
    /// The node gets no session, so that its lease ends.
    #[error("this node cannot write to its disk, so another one takes over its volumes")]
    CannotWrite,
    /// Too many other nodes wait for a session. The agent should ask again.
    #[error("the leader is busy with other nodes that connect")]
    Busy,
    /// The store could not be written.
    #[error(transparent)]
    Write(#[from] WriteError),
    /// The dispatcher is shutting down.
    #[error("this manager does not lead the swarm any more")]
    Stopped,
}
