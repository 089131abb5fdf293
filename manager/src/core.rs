//! A manager without its network port: the replicated store and the work of the leader.

use std::sync::Arc;
use std::time::Duration;

use skep_model::{ClusterId, Transaction, deadlines};
use skep_raft::{Leadership, Metrics, OpenError, Options, RaftNode, ReadError, Stopped, Transport};
use skep_runtime::{Env, Task, TimedOut};
use skep_store::{Store, StoreWriter, WriteError};
use thiserror::Error;

use crate::ca::authorize::Authorizer;
use crate::consensus::leader_calls::LeaderCalls;
use crate::consensus::proposer::{ForwardingProposer, RaftProposer};
use crate::consensus::quorum::Quorum;
use crate::consensus::replica::Replica;
use crate::consensus::{compaction, format, migration};
use crate::controlapi::ControlApi;
use crate::dispatcher::Dispatcher;
use crate::leader::{Leader, LeaderSlot};
use crate::peer_versions::{CheckedTransport, ManagerVersions};

/// Time limit for the first member of a new swarm to become its leader.
const BOOTSTRAP_TIMEOUT: Duration = Duration::from_secs(20);
/// Time limit for a new leader to catch up with entries that were committed before.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(10);
/// Delay before a new leader tries again to catch up.
const CATCH_UP_RETRY: Duration = Duration::from_millis(100);
/// Delay before a new leader tries again to migrate the state.
const MIGRATION_RETRY: Duration = Duration::from_secs(1);
/// Time limit for handing over leadership when a leader stops.
const HAND_OVER_TIMEOUT: Duration = Duration::from_secs(2);
/// Time limit for a background task to end after it was asked to.
const STOP_TIMEOUT: Duration = Duration::from_secs(5);

/// The first state of a new swarm could not be written.
#[derive(Debug, Error)]
pub enum BootstrapError {
    /// Raft has stopped.
    #[error("the new swarm could not be started: {0}")]
    Stopped(#[from] Stopped),
    /// This manager did not become the leader in time.
    #[error("the new swarm could not be started: {0}")]
    Late(#[from] TimedOut),
    /// The first objects could not be written.
    #[error("the new swarm could not be started: {0}")]
    Write(#[from] WriteError),
}

/// A manager without its network port: the replicated store, leadership, and the leader's background work.
/// Messages from agents and other managers arrive as method calls, so the simulator can use it without
/// changes.
#[derive(Debug)]
pub struct Core {
    env: Env,
    raft: RaftNode,
    /// For writes requested by users and joining nodes. The leader's own work uses another writer, which does
    /// not forward writes to other managers.
    writer: StoreWriter,
    quorum: Quorum,
    versions: ManagerVersions,
    slot: LeaderSlot,
    following: Task<()>,
    _fence: Task<()>,
    _compaction: Task<()>,
    _marking: Task<()>,
}

impl Core {
    /// Opens the log and starts to take part in Raft.
    ///
    /// # Errors
    /// If the disk cannot be used.
    pub async fn open(
        env: Env,
        options: Options,
        transport: Arc<dyn Transport>,
        calls: Arc<dyn LeaderCalls>,
    ) -> Result<Self, OpenError> {
        let store = Arc::new(Store::default());
        let replica = Arc::new(Replica::new(Arc::clone(&store)));
        let lease = Duration::from_millis(options.timings.election_max_ms);
        let versions = ManagerVersions::new(Arc::clone(&store), Arc::clone(&calls));
        let transport = Arc::new(CheckedTransport { versions: versions.clone(), transport });
        let raft = RaftNode::open(options, replica, transport).await?;
        let own = StoreWriter::new(
            Arc::clone(&store),
            Arc::new(RaftProposer::new(raft.clone(), Arc::clone(&store), lease)),
            env.clone(),
        );
        let quorum = Quorum::new(env.clone(), raft.clone(), Arc::clone(&store), Arc::clone(&calls));
        let forwarding = ForwardingProposer::new(
            env.clone(),
            raft.clone(),
            Arc::clone(&store),
            Arc::clone(&calls),
            quorum.clone(),
        );
        let writer = StoreWriter::new(store, Arc::new(forwarding), env.clone());
        let slot = LeaderSlot::new();
        let following = follow_leadership(env.clone(), raft.clone(), own, slot.clone(), calls);
        let following = env.spawn("leadership", following);
        let fence = env.spawn("fence", end_when_of_no_use(raft.clone()));
        let compaction = compaction::keep(env.clone(), writer.clone(), raft.clone());
        let compaction = env.spawn("compaction", compaction);
        let marking = env.spawn("format mark", format::mark(writer.clone(), raft.clone()));
        Ok(Self {
            env,
            raft,
            writer,
            quorum,
            versions,
            slot,
            following,
            _fence: fence,
            _compaction: compaction,
            _marking: marking,
        })
    }

    /// Makes this manager the first member of a new swarm, reachable at `address`, and writes these first
    /// objects.
    ///
    /// # Errors
    /// If it does not become the leader in time, or the objects cannot be written.
    pub async fn bootstrap(&self, address: &str, transaction: Transaction) -> Result<(), BootstrapError> {
        self.raft.bootstrap(address).await?;
        self.env.timeout(BOOTSTRAP_TIMEOUT, self.until_leading()).await??;
        let draft = self.writer.draft(false).await;
        if draft.view().cluster().is_none() {
            draft.commit(transaction).await?;
        }
        Ok(())
    }

    /// The interface for users' requests.
    pub fn control(&self) -> ControlApi {
        ControlApi::new(self.env.clone(), self.writer.clone())
    }

    /// Access to what this manager knows about the other managers.
    pub fn quorum(&self) -> Quorum {
        self.quorum.clone()
    }

    /// The state of Raft on this manager.
    pub fn metrics(&self) -> Metrics {
        self.raft.metrics()
    }

    /// This manager's Raft node, which receives the messages of other managers.
    pub fn raft(&self) -> &RaftNode {
        &self.raft
    }

    /// The dispatcher that agents talk to; none while another manager leads.
    pub fn dispatcher(&self) -> Option<Arc<Dispatcher>> {
        self.slot.dispatcher()
    }

    /// Sends alerts whenever this manager leads, until the future is dropped.
    pub fn send_alerts(
        &self,
        courier: Arc<dyn crate::alerts::Courier>,
    ) -> futures::future::BoxFuture<'static, ()> {
        Box::pin(crate::alerts::while_leading(
            self.env.clone(),
            self.store().clone(),
            self.slot.clone(),
            courier,
        ))
    }

    pub(crate) fn manager_versions(&self) -> &ManagerVersions {
        &self.versions
    }

    pub(crate) fn slot(&self) -> &LeaderSlot {
        &self.slot
    }

    pub(crate) fn writer(&self) -> &StoreWriter {
        &self.writer
    }

    /// Checks the callers of this manager's services.
    pub(crate) fn authorizer(&self, cluster: ClusterId) -> Authorizer {
        Authorizer::new(cluster, self.env.clone(), Arc::clone(self.store()))
    }

    pub(crate) fn store(&self) -> &Arc<Store> {
        self.writer.store()
    }

    /// Stops everything. Acknowledged writes are on disk.
    pub async fn stop(self) {
        self.hand_over().await;
        self.raft.shutdown().await;
        // The task should end by itself now. If it does not, it is aborted when its handle is dropped.
        if self.env.timeout(STOP_TIMEOUT, self.following.join()).await.is_err() {
            tracing::warn!("the task that follows leadership changes did not stop in time");
        }
        // Open connections may still hold the slot. The leader's work must not continue there, or keep the
        // log's directory open.
        self.slot.set(None);
    }

    /// Hands leadership to the most up-to-date manager, so that the others need not wait for an election
    /// timeout.
    async fn hand_over(&self) {
        let metrics = self.raft.metrics();
        if metrics.leader != Some(metrics.id) {
            return;
        }
        let others = metrics.members.iter().filter(|(id, member)| **id != metrics.id && member.voter);
        let Some((heir, _)) = others.max_by_key(|(_, member)| member.matched) else { return };
        if let Err(error) = self.raft.transfer_leader(*heir, HAND_OVER_TIMEOUT).await {
            tracing::info!(%error, "leadership was not handed over; the others will elect a leader");
        }
    }

    async fn until_leading(&self) -> Result<(), Stopped> {
        let mut leadership = self.raft.leadership();
        while !leadership.is_self {
            leadership = self.raft.leadership_changed(&leadership).await?;
        }
        Ok(())
    }
}

/// Shuts Raft down if a recovery left this manager behind or its disk lost acknowledged data. Such a manager
/// must not take part in decisions any more, not even together with others in the same state.
async fn end_when_of_no_use(raft: RaftNode) {
    tokio::select! {
        biased;
        epoch = raft.left_behind() => {
            tracing::error!(epoch, "the swarm was recovered without this manager, so it stops taking part in decisions");
        }
        // Raft has already logged the reason.
        _ = raft.disk_lost() => {}
    }
    raft.shutdown().await;
}

/// Starts the leader's work when this manager becomes the leader, and stops it when it loses leadership.
async fn follow_leadership(
    env: Env,
    raft: RaftNode,
    writer: StoreWriter,
    slot: LeaderSlot,
    calls: Arc<dyn LeaderCalls>,
) {
    let mut leadership = Leadership::default();
    loop {
        leadership = match raft.leadership_changed(&leadership).await {
            Ok(next) => next,
            Err(stopped) => {
                slot.set(None);
                tracing::info!(%stopped, "this manager no longer follows leadership changes");
                return;
            }
        };
        // Start afresh in each new term, because what the old tasks remember may be outdated.
        slot.set(None);
        if !leadership.is_self {
            continue;
        }
        while caught_up(&env, &raft, &leadership).await {
            if let Err(error) = migration::run(&writer).await {
                tracing::warn!(%error, "the state of an earlier version could not be migrated yet; trying again");
                env.sleep(MIGRATION_RETRY).await;
                continue;
            }
            tracing::info!(term = leadership.term, "leading the swarm");
            slot.set(Some(Leader::start(&env, &writer, &raft, &calls)));
            tokio::select! {
                biased;
                _ = raft.leadership_changed(&leadership) => break,
                () = until_cut_off(&env, &raft) => slot.set(None),
            }
            tracing::warn!("a majority of managers does not answer this leader, so it lets its agents go");
        }
    }
}

/// Waits until the leader's lease for its agents has run out. A leader that is cut off never hears of its successor.
async fn until_cut_off(env: &Env, raft: &RaftNode) {
    while let Some(left) = deadlines::AGENTS_LEASE.checked_sub(raft.unconfirmed_for()) {
        env.sleep(left.max(CATCH_UP_RETRY)).await;
    }
}

/// Waits until a new leader has applied everything that was committed before its term. Planning earlier would
/// only lead to conflicts. Returns false if it loses leadership first.
async fn caught_up(env: &Env, raft: &RaftNode, leadership: &Leadership) -> bool {
    let mut is_logged = false;
    while raft.leadership() == *leadership {
        match raft.linearizable(CATCH_UP_TIMEOUT).await {
            Ok(()) => return true,
            Err(ReadError::Stopped) => return false,
            Err(_) if std::mem::replace(&mut is_logged, true) => {}
            Err(error) => tracing::warn!(%error, "this manager was elected, but cannot lead yet"),
        }
        env.sleep(CATCH_UP_RETRY).await;
    }
    false
}
