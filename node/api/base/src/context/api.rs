//! The state that all API calls share, and this node's role as a manager.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::{Arc, OnceLock};

use axum::Router;
use axum::extract::FromRequestParts;
use axum::http::StatusCode;
use axum::http::request::Parts;
use parking_lot::Mutex;
use skep_manager::access::{Call, Caller};
use skep_manager::{ControlApi, LostQuorum};
use skep_model::NodeId;
use skep_rest::ErrorCode;
use skep_runtime::{Env, Shutdown};
use skep_store::View;

use super::rate_limits::{CatchUp, RecentAudit};
use crate::host::swarm::{SwarmHost, SwarmState};
use crate::http::refusal::Refusal;

/// The error for calls on the swarm while this node is locked. The text is Docker's, with our command names.
pub const SWARM_LOCKED: &str = "Swarm is encrypted and needs to be unlocked before it can be used. Please use \"skep swarm \
    unlock\" to unlock it.";

/// The state that every call can use.
#[derive(Clone, Debug)]
pub struct Api {
    pub swarm: Arc<dyn SwarmHost>,
    pub env: Env,
    /// Ends open streams when the daemon shuts down.
    pub shutdown: Shutdown,
    pub hostname: Arc<str>,
    pub reports: ReportRouter,
    pub audited: Arc<Mutex<RecentAudit>>,
    pub catch_up: CatchUp,
    /// The request that is being answered; none for local reads and the daemon's own calls.
    pub call: Option<Arc<Call>>,
    /// Whether it has come over the network.
    pub is_remote: bool,
    /// Whether this manager has caught up with the leader since it came.
    pub is_fresh: bool,
    /// Some if a stale answer will do. It gets the reason if the answer is one.
    pub stale: Option<Arc<OnceLock<LostQuorum>>>,
}

/// Routes the calls about this node that managers may make through the relay.
#[derive(Clone)]
pub struct ReportRouter(pub Arc<dyn Fn(&Api) -> Router + Send + Sync>);

impl fmt::Debug for ReportRouter {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("ReportRouter")
    }
}

/// Only the gate of a route provides it.
impl<S: Sync> FromRequestParts<S> for Api {
    type Rejection = Refusal;

    async fn from_request_parts(parts: &mut Parts, _state: &S) -> Result<Self, Refusal> {
        parts.extensions.remove().ok_or_else(|| Refusal::denied("this call has no rule that allows it"))
    }
}

/// What API calls need of this node as a manager.
#[derive(Clone, Debug)]
pub struct Managing {
    /// Validates and carries out changes to the swarm.
    pub control: ControlApi,
    /// This node's id.
    pub node: NodeId,
    /// The id of the manager that leads, if known.
    pub leader: Option<NodeId>,
    /// Raft ids of the managers that can vote.
    pub voters: BTreeSet<u64>,
    /// Those that do not answer, if the quorum is lost.
    pub silent: BTreeSet<u64>,
}

impl Managing {
    /// The current state of the swarm, as far as the caller may see it.
    pub fn view(&self) -> View {
        self.control.visible()
    }
}

impl Api {
    pub fn new(
        swarm: Arc<dyn SwarmHost>,
        hostname: &str,
        env: Env,
        shutdown: Shutdown,
        reports: ReportRouter,
    ) -> Self {
        let (audited, catch_up, call, is_remote, is_fresh, stale) = Default::default();
        Self {
            swarm,
            env,
            shutdown,
            hostname: hostname.into(),
            reports,
            audited,
            catch_up,
            call,
            is_remote,
            is_fresh,
            stale,
        }
    }

    pub fn call_of(&self, caller: Caller, action: &'static str) -> Call {
        Call::new(caller, self.hostname.to_string(), action)
    }

    /// The request, if its caller has less than all rights.
    pub fn confined(&self) -> Option<&Call> {
        self.call.as_deref().filter(|call| !call.caller.rights.is_root())
    }

    /// Whether the caller may see what belongs to this stack.
    pub fn sees(&self, stack: Option<&str>) -> bool {
        self.confined().is_none_or(|call| call.caller.rights.covers(stack))
    }

    /// This node as a manager, for calls that change something. Fails if it is not one.
    pub fn managing(&self) -> Result<Managing, Refusal> {
        let unavailable =
            |code, text: &str| Err(Refusal::new(StatusCode::SERVICE_UNAVAILABLE, text).coded(code));
        match self.swarm.swarm() {
            SwarmState::Inactive => unavailable(
                ErrorCode::NotManager,
                "This node is not a swarm manager. Use \"skep swarm init\" to make it the first manager of a swarm and \
                 try again.",
            ),
            SwarmState::Starting(_) => unavailable(
                ErrorCode::Unavailable,
                "Manager is being prepared or has trouble connecting to the cluster. Try again in a moment.",
            ),
            SwarmState::Locked => unavailable(ErrorCode::Locked, SWARM_LOCKED),
            SwarmState::Error(_, reason) => unavailable(
                ErrorCode::Unavailable,
                &format!("This node cannot work as a member of its swarm: {reason}"),
            ),
            SwarmState::Member(member) => match member.control {
                Some(control) => {
                    let (node, leader, voters) = (member.node, member.leader, member.voters);
                    let control = control.on_behalf_of(self.call.clone());
                    Ok(Managing { control, node, leader, voters, silent: BTreeSet::new() })
                }
                None => unavailable(
                    ErrorCode::NotManager,
                    "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster state. \
                     Please run this command on a manager node.",
                ),
            },
        }
    }

    /// Whether [`Self::reading`] has found that the managers have lost their quorum.
    pub fn has_no_quorum(&self) -> bool {
        self.stale.as_ref().is_some_and(|loss| loss.get().is_some())
    }

    /// This node as a manager whose state includes everything that was acknowledged before this call. Without a quorum, a
    /// plain read gets the state that it has.
    pub async fn reading(&self) -> Result<Managing, Refusal> {
        self.managing()?;
        match &self.stale {
            _ if self.is_fresh => {}
            None => self.swarm.read_barrier().await?,
            Some(stale) => {
                if let Some(loss) = self.swarm.read_barrier_or_stale().await? {
                    let silent = stale.get_or_init(|| loss).missing.clone();
                    return Ok(Managing { leader: None, silent, ..self.managing()? });
                }
            }
        }
        // The leader may have changed during the wait.
        self.managing()
    }
}
