//! Replicates the store's transactions through Raft.
//!
//! Users can write through any manager. If it is not the leader, it sends the encoded command to the leader
//! and waits until the change is applied here too, so that the user can read it on the same manager. The
//! leader's own tasks use a proposer that never forwards.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use skep_macros::boxed_async;
use skep_model::{Timestamp, deadlines};
use skep_raft::{Proposed, RaftNode, ReadError};
use skep_runtime::Env;
use skep_store::{Command, ProposeError, Proposer, Refused, Store};
use skep_wire::too_new;

use crate::consensus::full_disk::keep_reserve;
use crate::consensus::leader_calls::LeaderCalls;
use crate::consensus::migration;
use crate::consensus::quorum::Quorum;
use crate::consensus::replica::{decode_outcome, encode_command};

/// Delay before asking again after a leader has just lost leadership.
const RETRY_WAIT: Duration = Duration::from_millis(50);

/// Replicates the commands of the leader's own tasks. It never forwards them: what a former leader decided
/// must not be written by the next one.
#[derive(Clone, Debug)]
pub(crate) struct RaftProposer {
    raft: RaftNode,
    store: Arc<Store>,
    /// How long the leader may go without an answer from a majority.
    lease: Duration,
}

impl RaftProposer {
    pub(crate) fn new(raft: RaftNode, store: Arc<Store>, lease: Duration) -> Self {
        Self { raft, store, lease }
    }
}

/// The encoded command, if every manager can read it.
pub(crate) fn encoded(store: &Store, command: Command) -> Result<Vec<u8>, ProposeError> {
    let view = store.view();
    let newer = view.cluster().and_then(|cluster| too_new(&command.transaction, cluster.format));
    if let Some(what) = newer {
        return Err(ProposeError::OlderManagers { what: what.to_owned() });
    }
    let (bytes, bytes_max) = (encode_command(&command), skep_model::limits::TRANSACTION_BYTES_MAX);
    // A follower does not send the leader what it would refuse.
    if bytes.len() > bytes_max {
        return Err(ProposeError::TooLarge { bytes: bytes.len(), bytes_max });
    }
    Ok(bytes)
}

#[boxed_async]
impl Proposer for RaftProposer {
    async fn propose(&self, command: Command) -> Result<u64, ProposeError> {
        let bytes = encoded(&self.store, command)?;
        outcome(self.raft.propose(&bytes, deadlines::WRITE).await.map_err(propose_error)?)
    }

    async fn confirm(&self) -> Result<(), ProposeError> {
        self.raft.linearizable(deadlines::WRITE).await.map_err(read_error)
    }

    fn is_strained(&self) -> bool {
        self.raft.unconfirmed_for() > self.lease / 2
    }

    fn is_blocked(&self) -> bool {
        self.raft.is_out_of_room()
    }
}

/// Replicates the requests of users and joining nodes on any manager. If this manager is not the leader, it
/// forwards them.
#[derive(Clone)]
pub(crate) struct ForwardingProposer {
    env: Env,
    raft: RaftNode,
    store: Arc<Store>,
    calls: Arc<dyn LeaderCalls>,
    quorum: Quorum,
    /// Whether the state is known to need no migration. It never needs one again.
    is_migrated: Arc<AtomicBool>,
}

impl ForwardingProposer {
    pub(crate) fn new(
        env: Env,
        raft: RaftNode,
        store: Arc<Store>,
        calls: Arc<dyn LeaderCalls>,
        quorum: Quorum,
    ) -> Self {
        Self { env, raft, store, calls, quorum, is_migrated: Arc::default() }
    }

    /// Refuses a command that was decided on the state of an older format, after a wait for the leader to migrate that.
    async fn expect_migrated(&self) -> Result<(), ProposeError> {
        let view = self.store.view();
        if !migration::is_due(&view) {
            self.is_migrated.store(view.cluster().is_some(), Ordering::Relaxed);
            return Ok(());
        }
        drop(view);
        self.confirm().await?;
        let migrated = self.store.version().wait_for(|_| !migration::is_due(&self.store.view()));
        match self.env.timeout(deadlines::LEADER_WAIT, migrated).await {
            Ok(_) => Err(Refused::Outdated.into()),
            Err(_) => Err(ProposeError::NotMigrated),
        }
    }

    async fn attempt(&self, command: &[u8], limit: Duration) -> Result<Proposed, skep_raft::ProposeError> {
        let own = match self.raft.followed() {
            Some(leader) => {
                Err(skep_raft::ProposeError::NotLeader { leader: Some((leader.id, leader.address)) })
            }
            None => self.raft.propose(command, limit).await,
        };
        let Err(skep_raft::ProposeError::NotLeader { leader: Some((id, address)) }) = &own else {
            return own;
        };
        if *id == self.raft.id() {
            // This manager has lost its majority and does not know of another leader yet.
            return Err(skep_raft::ProposeError::NotLeader { leader: None });
        }
        let proposed = self.calls.propose(address, command, limit).await?;
        // Later reads on this manager must see the change. The write has succeeded even if this takes too
        // long.
        self.raft.note_committed(&proposed);
        let applied = self.store.version().wait_for(|version| *version >= proposed.index);
        if let Err(error) = self.env.timeout(limit, applied).await {
            tracing::warn!(%error, index = proposed.index, "this manager lags behind the leader");
        }
        Ok(proposed)
    }

    /// Waits for a new leader. If one is known already, waits only briefly.
    async fn wait_for_leader(&self, until: Timestamp) {
        let leadership = self.raft.leadership();
        let wait = match leadership.leader {
            None => until.since(self.env.now()),
            Some(_) => RETRY_WAIT,
        };
        // Try again in either case.
        let _ = self.env.timeout(wait, self.raft.leadership_changed(&leadership)).await;
    }
}

#[boxed_async]
impl Proposer for ForwardingProposer {
    async fn propose(&self, command: Command) -> Result<u64, ProposeError> {
        // A manager that has applied nothing yet does not know the swarm's format, and has decided on an empty state.
        if self.store.view().cluster().is_none() {
            Box::pin(self.confirm()).await?;
            if self.store.view().cluster().is_some() {
                return Err(Refused::Outdated.into());
            }
        }
        if !self.is_migrated.load(Ordering::Relaxed) {
            Box::pin(self.expect_migrated()).await?;
        }
        keep_reserve(&self.raft, &self.store, &command.transaction)?;
        let bytes = encoded(&self.store, command)?;
        let (began, mut until) = (self.env.uptime(), self.env.now().plus(deadlines::LEADER_WAIT));
        // The rare cases are boxed, so that each write allocates and moves less.
        loop {
            match self.attempt(&bytes, deadlines::WRITE).await {
                Ok(proposed) => return outcome(proposed),
                Err(skep_raft::ProposeError::NotLeader { .. }) if self.env.now() < until => {
                    Box::pin(self.wait_for_leader(until)).await;
                }
                Err(skep_raft::ProposeError::NotLeader { .. }) => {
                    Box::pin(self.quorum.expect_leader(began)).await?;
                    until = self.env.now().plus(deadlines::LEADER_WAIT);
                }
                Err(error) => return Err(propose_error(error)),
            }
        }
    }

    async fn confirm(&self) -> Result<(), ProposeError> {
        self.quorum.catch_up().await
    }
}

fn outcome(proposed: Proposed) -> Result<u64, ProposeError> {
    let stopped = |error: skep_wire::WireError| ProposeError::Stopped { reason: error.to_string() };
    decode_outcome(&proposed.response).map_err(stopped)??;
    Ok(proposed.index)
}

pub(crate) fn read_error(error: ReadError) -> ProposeError {
    match error {
        ReadError::NotLeader { leader } => {
            ProposeError::NotLeader { leader: leader.map(|(_, address)| address) }
        }
        ReadError::NoQuorum => ProposeError::NoQuorum { reason: error.to_string() },
        ReadError::Stopped | ReadError::Storage(_) => ProposeError::Stopped { reason: error.to_string() },
    }
}

fn propose_error(error: skep_raft::ProposeError) -> ProposeError {
    use skep_raft::ProposeError as From;
    match error {
        From::NotLeader { leader } => ProposeError::NotLeader { leader: leader.map(|(_, address)| address) },
        From::Unknown => ProposeError::Unknown,
        From::TooLarge { bytes, max } => ProposeError::TooLarge { bytes, bytes_max: max },
        From::Storage(_) => ProposeError::Storage { reason: error.to_string() },
        From::Stopped => ProposeError::Stopped { reason: error.to_string() },
    }
}
