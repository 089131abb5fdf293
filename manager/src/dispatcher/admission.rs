//! Limits how many sessions are opened at once.
//!
//! All agents come to a new leader together. Served all at once, they would all time out and come again. So they
//! take turns, and those that are in stay in.

use std::sync::Arc;
use std::time::Duration;

use skep_model::deadlines;
use skep_runtime::Env;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, oneshot};

use super::DispatchError;

/// Maximum number of peers in all first updates that are on their way. Each names all nodes. So up to a thousand nodes
/// never wait, and 5,000 come 200 at a time.
const PEERS_UNDER_WAY_MAX: u32 = 1_000_000;
/// How long an agent that does not answer its first update keeps its turn.
const ANSWER_WAIT: Duration = Duration::from_secs(2);

/// The queue of agents that want a session.
#[derive(Clone, Debug)]
pub(super) struct Admission(Arc<Semaphore>);

/// An agent's turn to open a session. It ends when this is dropped.
#[derive(Debug)]
pub(super) struct SessionPermit(OwnedSemaphorePermit);

/// Drop this when the agent has answered its first update.
pub(super) type Unanswered = oneshot::Sender<()>;

impl Default for Admission {
    fn default() -> Self {
        Self(Arc::new(Semaphore::new(PEERS_UNDER_WAY_MAX as usize)))
    }
}

impl Admission {
    /// Whether agents have to wait for their turn. The first in the queue takes all permits that are left.
    pub(super) fn is_full(&self) -> bool {
        self.0.available_permits() == 0
    }

    /// Waits for a turn in a swarm of so many nodes. Gives up well before the agent would, so that no turn goes to
    /// one that is about to leave.
    pub(super) async fn turn(&self, env: &Env, nodes: usize) -> Result<SessionPermit, DispatchError> {
        let peers = u16::try_from(nodes).unwrap_or(u16::MAX);
        let waited = env
            .timeout(deadlines::SESSION_QUEUED, Arc::clone(&self.0).acquire_many_owned(peers.into()))
            .await;
        waited.ok().and_then(Result::ok).map(SessionPermit).ok_or(DispatchError::Busy)
    }
}

impl SessionPermit {
    /// Keeps the turn until the agent has answered, or has had time for it.
    pub(super) fn until_answered(self, env: &Env) -> Unanswered {
        let ((unanswered, answered), clock) = (oneshot::channel(), env.clone());
        let waiting = async move {
            let _ = clock.timeout(ANSWER_WAIT, answered).await;
            drop(self.0);
        };
        env.spawn("turn", waiting).detach();
        unanswered
    }
}
