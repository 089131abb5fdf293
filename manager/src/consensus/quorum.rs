//! What a manager knows about the other managers, up-to-date reads, and the message if the swarm has lost its
//! majority.
//!
//! For an up-to-date read, a manager asks the leader for its index and waits until it has applied the log up
//! to there.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use skep_model::deadlines;
use skep_raft::{Leadership, RaftNode, ReadError};
use skep_runtime::Env;
use skep_store::{ProposeError, Store, View};

use crate::consensus::leader_calls::LeaderCalls;
use crate::consensus::proposer::read_error;
use crate::peer_versions::too_old;

/// Time limit for a manager to answer a ping.
const PING_TIMEOUT: Duration = Duration::from_millis(800);
/// Delay before asking again after a leader has just lost leadership.
const RETRY_WAIT: Duration = Duration::from_millis(50);
/// How long a request waits for a leader while a majority of managers answers. Busy hosts may need several elections.
const ELECTION_WAIT: Duration = Duration::from_secs(20);
/// Time between checks whether a new manager has a vote.
const VOTE_LOOK: Duration = Duration::from_millis(50);

/// How long a read that may be stale waits for the leader before the other managers are asked, and between two such rounds.
const STALE_WAIT: Duration = Duration::from_millis(150);
/// How long a lost quorum is remembered, so that not each read waits for the missing managers.
const LOSS_REMEMBERED: Duration = Duration::from_secs(10);
/// How far a stale state may be behind this manager's own log. After a restart, its last seconds are applied only under a leader.
const STALE_ENTRIES_MAX: u64 = 64;

/// Too few managers answer to elect a leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LostQuorum {
    /// For users, with what to do.
    pub reason: String,
    /// The Raft ids of the managers that do not answer.
    pub missing: BTreeSet<u64>,
}

/// The managers as seen by this one. It keeps the log open, so do not hold it for long.
#[derive(Clone)]
pub struct Quorum {
    env: Env,
    raft: RaftNode,
    store: Arc<Store>,
    calls: Arc<dyn LeaderCalls>,
    /// The last loss that was found, and the uptime then.
    loss: Arc<Mutex<Option<(LostQuorum, Duration)>>>,
}

/// The message of a manager that was left behind by a recovery.
const LEFT_BEHIND: &str = "The swarm was recovered without this manager, so its state is outdated. It becomes a worker \
    once it reaches the swarm. If that does not happen, run \"skep swarm leave --force\" on it and join it again";

impl std::fmt::Debug for Quorum {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Quorum").field("raft", &self.raft).finish_non_exhaustive()
    }
}

impl Quorum {
    pub(crate) fn new(env: Env, raft: RaftNode, store: Arc<Store>, calls: Arc<dyn LeaderCalls>) -> Self {
        Self { env, raft, store, calls, loss: Arc::default() }
    }

    /// Waits until this manager's state includes everything that any manager acknowledged before the call. If
    /// an election is in progress, waits for its end.
    ///
    /// # Errors
    /// If no leader or no majority answers within `limit`.
    pub async fn read_barrier(&self, limit: Duration) -> Result<(), ReadError> {
        let until = self.env.now().plus(limit);
        loop {
            let left = until.since(self.env.now());
            match self.attempt(left).await {
                Err(ReadError::NotLeader { .. }) if left > RETRY_WAIT => self.env.sleep(RETRY_WAIT).await,
                Err(ReadError::NotLeader { .. }) => return Err(ReadError::NoQuorum),
                outcome => return outcome,
            }
        }
    }

    /// [`Self::read_barrier`] for a user's request, which outlasts a slow election.
    ///
    /// # Errors
    /// If the swarm gets no leader, or this manager has stopped.
    pub async fn catch_up(&self) -> Result<(), ProposeError> {
        let began = self.env.uptime();
        loop {
            match self.read_barrier(deadlines::LEADER_WAIT).await {
                Err(ReadError::NoQuorum) => Box::pin(self.expect_leader(began)).await?,
                outcome => return outcome.map_err(read_error),
            }
        }
    }

    /// [`Self::catch_up`] for a read that this manager's own state may answer if the quorum is lost. Returns the loss then.
    ///
    /// # Errors
    /// If there is no leader for another reason, or this manager's state is of no use.
    pub async fn catch_up_or_stale(&self) -> Result<Option<LostQuorum>, ProposeError> {
        tokio::select! {
            biased;
            caught_up = self.catch_up() => {
                caught_up?;
                *self.loss.lock() = None;
                Ok(None)
            }
            loss = Box::pin(self.until_lost()) => Ok(Some(loss)),
        }
    }

    /// The loss of the quorum, if a read has just found one.
    pub fn recent_loss(&self) -> Option<LostQuorum> {
        let (loss, at) = self.loss.lock().clone()?;
        (self.env.uptime() < at + LOSS_REMEMBERED).then_some(loss)
    }

    /// Ends when a majority has been silent twice in a row, and the own state can stand in.
    async fn until_lost(&self) -> LostQuorum {
        let mut was_lost = false;
        loop {
            self.env.sleep(STALE_WAIT).await;
            if let Some(loss) = self.recent_loss() {
                return loss;
            }
            let (voters, missing) = self.missing().await;
            let reason =
                self.reason_to_give_up(voters, &missing, Duration::ZERO).filter(|_| self.has_usable_state());
            if std::mem::replace(&mut was_lost, reason.is_some())
                && let Some(reason) = reason
            {
                let loss = LostQuorum { reason, missing: missing.into_keys().collect() };
                *self.loss.lock() = Some((loss.clone(), self.env.uptime()));
                return loss;
            }
        }
    }

    /// A manager that is too old counts as missing. If that may be the cause, it comes before the advice to recover.
    fn reason_to_give_up(
        &self,
        voters: usize,
        missing: &BTreeMap<u64, String>,
        waited: Duration,
    ) -> Option<String> {
        let names: Vec<String> = missing.values().cloned().collect();
        let reason = reason_to_give_up(voters, &names, waited)?;
        let view = self.store.view();
        Some(match missing.keys().find_map(|id| too_old(&view.member(*id)?.description)) {
            Some(refusal) => format!("{refusal}. {reason}"),
            None => reason,
        })
    }

    fn has_usable_state(&self) -> bool {
        let metrics = self.raft.metrics();
        metrics.last_log.unwrap_or(0) <= metrics.applied.unwrap_or(0) + STALE_ENTRIES_MAX
            && self.store.view().cluster().is_some()
            && self.raft.later_epoch().is_none()
    }

    async fn attempt(&self, limit: Duration) -> Result<(), ReadError> {
        let leadership = self.raft.leadership();
        let Some(leader) = &leadership.leader else {
            let elected = self.env.timeout(limit, self.raft.leadership_changed(&leadership)).await;
            elected.map_err(|_| ReadError::NoQuorum)?.map_err(|_| ReadError::Stopped)?;
            return Err(ReadError::NotLeader { leader: None });
        };
        if leader.id == self.raft.id() {
            return self.raft.linearizable(limit).await;
        }
        let index = self.calls.read_index(&leader.address, limit).await?;
        self.raft.applied(index, limit).await
    }

    /// The current leader, as far as this manager knows.
    pub fn leadership(&self) -> Leadership {
        self.raft.leadership()
    }

    /// Waits for the next sign of life from another manager that leads, at most for as long as an election takes.
    pub(crate) async fn until_led(&self) {
        // Without a majority there is none.
        let _ = self.env.timeout(deadlines::SESSION_HELD, self.raft.leader_heard()).await;
    }

    /// The Raft ids of the members with a vote, as far as this manager knows.
    pub fn voters(&self) -> BTreeSet<u64> {
        let members = self.raft.metrics().members;
        members.into_iter().filter(|(_, member)| member.voter).map(|(id, _)| id).collect()
    }

    /// Waits until this manager knows that it has a vote.
    pub async fn until_voting(&self) {
        while !self.voters().contains(&self.raft.id()) {
            self.env.sleep(VOTE_LOOK).await;
        }
    }

    /// Succeeds if a request that has found no leader since the uptime `began` should try again.
    pub(crate) async fn expect_leader(&self, began: Duration) -> Result<(), ProposeError> {
        if self.raft.later_epoch().is_some() {
            return Err(ProposeError::NoQuorum { reason: LEFT_BEHIND.to_owned() });
        }
        let (voters, missing) = self.missing().await;
        if let Some(reason) = self.reason_to_give_up(voters, &missing, self.env.uptime() - began) {
            return Err(ProposeError::NoQuorum { reason });
        }
        self.env.sleep(RETRY_WAIT).await;
        Ok(())
    }

    /// Why this manager cannot use its log, if it cannot. `awaited` is the entry that was not synced at the call before, and is renewed.
    pub(crate) fn log_failure(&self, awaited: &mut Option<u64>) -> Option<String> {
        let metrics = self.raft.metrics();
        let synced = self.raft.last_synced().max(metrics.snapshot);
        let unsynced = metrics.last_log.filter(|last| synced < Some(*last));
        let has_stalled = synced < std::mem::replace(awaited, unsynced) && unsynced.is_some();
        // These have messages of their own.
        if self.raft.later_epoch().is_some() || self.raft.has_lost_disk() || self.raft.is_out_of_room() {
            return None;
        }
        match metrics.failure {
            // openraft's text ends with the kernel's.
            Some(failure) => failure.rsplit("source: ").next().map(str::to_owned),
            None => has_stalled.then(|| "a write to its disk does not end".to_owned()),
        }
    }

    /// Whether the managers that answer have a majority without this one.
    pub(crate) async fn is_dispensable(&self) -> bool {
        let (voters, missing) = self.missing().await;
        (missing.len() + 1) * 2 < voters
    }

    /// The number of voters, and the names of those that do not answer now, by Raft id.
    async fn missing(&self) -> (usize, BTreeMap<u64, String>) {
        let metrics = self.raft.metrics();
        let voters = metrics.members.iter().filter(|(_, member)| member.voter);
        let asked = voters.map(async |(id, member)| {
            // The call's own limit does not count the time to connect.
            let ping = self.env.timeout(PING_TIMEOUT, self.calls.is_there(&member.address, PING_TIMEOUT));
            let there = *id == metrics.id || ping.await.unwrap_or(false);
            (!there).then(|| (*id, shown(&self.store.view(), *id, &member.address)))
        });
        let answers = futures::future::join_all(asked).await;
        (answers.len(), answers.into_iter().flatten().collect())
    }
}

fn reason_to_give_up(voters: usize, missing: &[String], waited: Duration) -> Option<String> {
    let head = "The swarm does not have a leader";
    // A manager that has just joined knows no voters.
    if missing.is_empty() || missing.len() * 2 < voters {
        let advice = "check their CPU load, disks and network, and try again";
        return (waited >= ELECTION_WAIT)
            .then(|| format!("{head}, although enough managers answer: {advice}"));
    }
    Some(format!(
        "{head}: {} of its {voters} managers do not answer ({}). More than half of the managers must be online: start \
         them again, or, if they are lost for good, run \"skep swarm init --force-new-cluster\" on this node",
        missing.len(),
        missing.join(", ")
    ))
}

/// A manager's hostname, if known, and address.
fn shown(view: &View, raft_id: u64, address: &str) -> String {
    match view.member(raft_id) {
        Some(node) => format!("{} at {address}", node.description.hostname),
        None => address.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reason(voters: usize, missing: usize, waited: Duration) -> Option<String> {
        reason_to_give_up(voters, &vec!["host".to_owned(); missing], waited)
    }

    #[test]
    fn a_majority_gets_time_to_elect_and_is_never_told_to_recover() {
        for (voters, missing) in [(0, 0), (1, 0), (3, 0), (3, 1), (5, 2)] {
            assert_eq!(reason(voters, missing, deadlines::LEADER_WAIT), None);
            assert!(!reason(voters, missing, ELECTION_WAIT).unwrap().contains("--force-new-cluster"));
        }
    }

    #[test]
    fn a_lost_majority_is_reported_at_once() {
        for (voters, missing) in [(2, 1), (3, 2), (4, 2)] {
            assert!(reason(voters, missing, Duration::ZERO).unwrap().contains("--force-new-cluster"));
        }
    }
}
