//! The state that all API calls share, and this node's role as a manager.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::http::StatusCode;
use skep_manager::ControlApi;
use skep_model::NodeId;
use skep_runtime::{Env, Shutdown};
use skep_store::View;

use crate::buildkit::Sessions;
use crate::events::EventHistory;
use crate::exec::ExecBook;
use crate::host::{Host, SwarmState};
use crate::refusal::Refusal;

/// The error for calls on the swarm while this node is locked. The text is Docker's, with our command names.
pub const SWARM_LOCKED: &str = "Swarm is encrypted and needs to be unlocked before it can be used. Please use \"skep swarm \
    unlock\" to unlock it.";

/// The state that every call can use.
#[derive(Clone, Debug)]
pub(crate) struct Api {
    pub(crate) host: Arc<dyn Host>,
    pub(crate) env: Env,
    /// Ends open streams when the daemon shuts down.
    pub(crate) shutdown: Shutdown,
    /// The latest events.
    pub(crate) events: EventHistory,
    /// Commands that clients run in containers with `exec`.
    pub(crate) execs: ExecBook,
    /// The sessions in which clients offer what their builds need.
    pub(crate) sessions: Sessions,
}

/// What API calls need of this node as a manager.
#[derive(Clone, Debug)]
pub(crate) struct Managing {
    /// Validates and carries out changes to the swarm.
    pub(crate) control: ControlApi,
    /// This node's id.
    pub(crate) node: NodeId,
    /// The id of the manager that leads, if known.
    pub(crate) leader: Option<NodeId>,
    /// Raft ids of the managers that can vote.
    pub(crate) voters: BTreeSet<u64>,
}

impl Managing {
    /// The current state of the swarm.
    pub(crate) fn view(&self) -> View {
        self.control.view()
    }
}

impl Api {
    /// This node as a manager, for calls that change something. Fails if it is not one.
    pub(crate) fn managing(&self) -> Result<Managing, Refusal> {
        let unavailable = |text: &str| Err(Refusal::new(StatusCode::SERVICE_UNAVAILABLE, text));
        match self.host.swarm() {
            SwarmState::Inactive => unavailable(
                "This node is not a swarm manager. Use \"skep swarm init\" to make it the first manager of a swarm and \
                 try again.",
            ),
            SwarmState::Starting(_) => unavailable(
                "Manager is being prepared or has trouble connecting to the cluster. Try again in a moment.",
            ),
            SwarmState::Locked => unavailable(SWARM_LOCKED),
            SwarmState::Error(_, reason) => {
                unavailable(&format!("This node cannot work as a member of its swarm: {reason}"))
            }
            SwarmState::Member(member) => match member.control {
                Some(control) => {
                    let (node, leader, voters) = (member.node, member.leader, member.voters);
                    Ok(Managing { control, node, leader, voters })
                }
                None => unavailable(
                    "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state. \
                     Please run this command on a manager node.",
                ),
            },
        }
    }

    /// This node as a manager whose state includes everything that was acknowledged before this call.
    pub(crate) async fn reading(&self) -> Result<Managing, Refusal> {
        self.managing()?;
        self.host.read_barrier().await?;
        // The leader may have changed during the wait.
        self.managing()
    }
}
