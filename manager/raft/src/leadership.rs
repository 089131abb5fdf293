//! The current leader, as far as this member knows.

use openraft::ServerState;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::metrics::RaftServerMetrics;

use crate::error::Stopped;
use crate::types::{Raft, TypeConfig};

/// A leader and its address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Leader {
    /// The member's id.
    pub id: u64,
    /// Its address as `host:port`.
    pub address: String,
}

/// The leader of a term.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Leadership {
    /// The term. It rises with every election.
    pub term: u64,
    /// The leader, if one is known.
    pub leader: Option<Leader>,
    /// Whether this member leads. It may have lost its majority without knowing it yet; its proposals are
    /// then refused, or their outcome is unknown.
    pub is_self: bool,
}

/// A member that has stopped knows no leader: it would name its last one for ever.
pub(crate) fn current(raft: &Raft) -> Leadership {
    let last = read(&raft.server_metrics().borrow_watched());
    if failure(raft).is_none() { last } else { Leadership { term: last.term, ..Leadership::default() } }
}

/// Why the member has stopped, if it has.
pub(crate) fn failure(raft: &Raft) -> Option<String> {
    raft.metrics().borrow_watched().running_state.as_ref().err().map(ToString::to_string)
}

/// Waits until the leadership differs from `previous`.
pub(crate) async fn changed(raft: &Raft, previous: &Leadership) -> Result<Leadership, Stopped> {
    let mut metrics = raft.server_metrics();
    loop {
        let now = read(&metrics.borrow_watched());
        if let Some(reason) = failure(raft) {
            return Err(Stopped { reason });
        }
        if now != *previous {
            return Ok(now);
        }
        if metrics.changed().await.is_err() {
            return Err(Stopped { reason: "it was shut down".to_owned() });
        }
    }
}

fn read(metrics: &RaftServerMetrics<TypeConfig>) -> Leadership {
    let leader = metrics.current_leader.and_then(|id| {
        let member = metrics.membership_config.membership().get_node(&id)?;
        Some(Leader { id, address: member.address.clone() })
    });
    let is_self = metrics.state == ServerState::Leader && metrics.current_leader == Some(metrics.id);
    Leadership { term: metrics.vote.leader_id.term, leader, is_self }
}
