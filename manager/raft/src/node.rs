//! [`RaftNode`], one running member of the cluster.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use openraft::LinearizerOption;
use openraft::errors::{Fatal, ForwardToLeader, LinearizableReadError, RaftError};
use openraft::metrics::WaitError;
use openraft::type_config::TypeConfigExt;
use skep_log::{Disk, Key, SegmentedLog};
use tokio::sync::mpsc::{Sender, channel};
use tokio::sync::oneshot;

use crate::change::{ChangeError, Changes};
use crate::commit_notices;
use crate::directory::{check_owner, load};
use crate::error::{OpenError, ProposeError, ReadError, RekeyError, Stopped};
use crate::fence::Fence;
use crate::leadership::{self, Leadership};
use crate::log_store::LogStore;
use crate::message::{self, RaftMessage, Refusal};
use crate::message_receiver::MessageReceiver;
use crate::metrics::{self, Metrics};
use crate::network::{Addresses, Network, Peers};
use crate::options::Options;
use crate::proposals::{self, Proposal, QUEUED_MAX};
use crate::rekey::Rekeying;
use crate::snapshots::Snapshots;
use crate::spare::Spare;
use crate::spawner::{run_blocking, spawn_on, started};
use crate::state_machine::StateMachine;
use crate::transport::Transport;
use crate::types::{Command, Member, Raft, TypeConfig};
use crate::witness::{self, Witness};
use crate::{election_backoff, idle, stalled_log};

/// A command that was applied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Proposed {
    /// Its index in the log.
    pub index: u64,
    /// The term in which it was proposed.
    pub term: u64,
    /// The answer of the state machine.
    pub response: Vec<u8>,
}

/// A running member. Clones share it; it runs until [`RaftNode::shutdown`] or until all clones are dropped.
#[derive(Clone)]
pub struct RaftNode {
    pub(crate) inner: Arc<Inner>,
}

pub(crate) struct Inner {
    id: u64,
    raft: Raft,
    proposals: Sender<Proposal>,
    commit_notices: Sender<(u64, u64)>,
    pub(crate) message_receiver: MessageReceiver,
    fence: Fence,
    pub(crate) spare: Arc<Spare>,
    changes: Changes,
    addresses: Addresses,
    max_command_bytes: usize,
    pub(crate) disk: Arc<dyn Disk>,
    rekeying: Rekeying,
    log: LogStore,
    witness: Witness,
    snapshots: Snapshots,
    /// `snapshot_bytes` and `kept_bytes` of the timings.
    limits: [u64; 2],
}

impl Inner {
    pub(crate) fn raft(&self) -> &Raft {
        &self.raft
    }

    pub(crate) fn log(&self) -> &LogStore {
        &self.log
    }

    pub(crate) fn witness(&self) -> &Witness {
        &self.witness
    }
}

impl std::fmt::Debug for RaftNode {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("RaftNode").field("id", &self.inner.id).finish_non_exhaustive()
    }
}

impl RaftNode {
    /// Opens the log and the snapshot, restores the state and starts Raft. A new node waits until a leader
    /// adds it or [`RaftNode::bootstrap`] is called.
    ///
    /// # Errors
    /// [`OpenError`]; a damaged log or snapshot is never opened.
    pub fn open(
        options: Options,
        state_machine: Arc<dyn StateMachine>,
        transport: Arc<dyn Transport>,
    ) -> Pin<Box<dyn Future<Output = Result<Self, OpenError>> + Send>> {
        // Boxed, so that openraft is compiled here, and not in each crate that awaits this.
        Box::pin(Self::start(options, state_machine, transport))
    }

    async fn start(
        options: Options,
        state_machine: Arc<dyn StateMachine>,
        transport: Arc<dyn Transport>,
    ) -> Result<Self, OpenError> {
        let limits = options.log_limits();
        let Options { id, disk, keys, cluster, epoch, begun, timings, spawner } = options;
        let config = timings.config(cluster)?;
        let own_disk = disk.clone();
        let snapshots = Snapshots::new(disk.clone(), keys.clone());
        let (held, checked, threads) = (snapshots.clone(), disk.clone(), spawner.clone());
        let held_keys = keys.clone();
        let opened = run_blocking(&*spawner, "raft-open", move || {
            let log = SegmentedLog::open(disk, held_keys, limits).map_err(OpenError::from);
            Ok(log.and_then(|(mut log, _)| {
                held.tidy()?;
                check_owner(&mut log, &*checked, (id, cluster), begun)?;
                load(log, held, state_machine, threads)
            }))
        });
        let (log, machine, known) = opened.await??;
        let witness = Witness::new(id, log.clone(), snapshots.clone(), known);
        witness.check_own()?;
        let (jobs, held) = (log.writer(), snapshots.clone());
        let runtime = spawner.runtime();
        let rekeying = Rekeying { keys, jobs, snapshots: held, spawner };
        let (held_log, held_snapshots, fence) = (log.clone(), snapshots.clone(), Fence::new(epoch));
        let (spare, addresses) = (Arc::default(), Addresses::default());
        let network = Arc::new(Network {
            transport,
            addresses: Arc::clone(&addresses),
            id,
            cluster,
            epoch,
            append_limit: Duration::from_millis(timings.election_max_ms),
            spare: Arc::clone(&spare),
            sendings: AtomicU64::new(0),
            fence: fence.clone(),
            witness: witness.clone(),
        });
        let raft =
            started(runtime.clone(), Box::pin(Raft::new(id, config, Peers(network), log, machine))).await?;
        let message_receiver = MessageReceiver::new(id, cluster, fence.clone(), witness.clone(), snapshots);
        let ((commit_notices, notices), (proposals, proposed)) = (channel(QUEUED_MAX), channel(QUEUED_MAX));
        let inner = Inner {
            id,
            raft,
            message_receiver,
            fence,
            spare,
            changes: Changes::default(),
            addresses,
            proposals,
            commit_notices,
            max_command_bytes: timings.max_command_bytes,
            disk: own_disk,
            rekeying,
            log: held_log,
            witness,
            snapshots: held_snapshots,
            limits: [timings.snapshot_bytes, timings.kept_bytes],
        };
        let inner = Arc::new(inner);
        idle::watch(Arc::downgrade(&inner));
        election_backoff::watch(&inner);
        stalled_log::watch(&inner);
        witness::keep(Arc::downgrade(&inner));
        spawn_on(runtime.clone(), proposals::run(Arc::downgrade(&inner), proposed));
        spawn_on(runtime, commit_notices::follow(Arc::downgrade(&inner), notices));
        let node = Self { inner };
        node.lead_if_alone().await;
        Ok(node)
    }

    #[cfg(feature = "sim")]
    pub(crate) fn log_store(&self) -> &LogStore {
        &self.inner.log
    }

    /// Starts an election at once if this node is the only member: there is nobody to wait for.
    async fn lead_if_alone(&self) {
        let members = self.metrics().members;
        let alone = members.len() == 1 && members.get(&self.inner.id).is_some_and(|own| own.voter);
        if let (true, Err(error)) = (alone, self.inner.raft.trigger().elect(false).await) {
            tracing::warn!(%error, "the only manager could not start its election at once");
        }
    }

    /// Makes this new node the only member of a new cluster, reachable at `address` (`host:port`). Does
    /// nothing if the node is already a member.
    ///
    /// # Errors
    /// When Raft has stopped.
    pub async fn bootstrap(&self, address: &str) -> Result<(), Stopped> {
        let members = BTreeMap::from([(self.inner.id, Member { address: address.to_owned() })]);
        match self.inner.raft.initialize(members).await {
            // Refused when the node is already a member, for example when a bootstrap is repeated after a
            // crash.
            Ok(()) | Err(RaftError::APIError(_)) => Ok(()),
            Err(RaftError::Fatal(error)) => Err(Stopped { reason: error.to_string() }),
        }
    }

    /// Proposes a command and waits until it is committed and applied here.
    ///
    /// # Errors
    /// See [`ProposeError`]. Only after [`ProposeError::Unknown`] and [`ProposeError::Storage`] is it unknown
    /// whether the command is applied.
    pub async fn propose(&self, command: &[u8], limit: Duration) -> Result<Proposed, ProposeError> {
        let (bytes, max) = (command.len(), self.inner.max_command_bytes);
        if bytes > max {
            return Err(ProposeError::TooLarge { bytes, max });
        }
        let (done, write) = oneshot::channel();
        let written = async {
            let queued = self.inner.proposals.send((Command::new(command), done)).await;
            queued.map_err(|_| ProposeError::Stopped)?;
            write.await.unwrap_or(Err(ProposeError::Unknown))
        };
        match TypeConfig::timeout(limit, written).await {
            Err(_) => Err(self.inner.disk.trouble().map_or(ProposeError::Unknown, ProposeError::Storage)),
            Ok(result) => result,
        }
    }

    /// Whether only the room is left on its disk that was reserved for the log.
    pub fn is_disk_full(&self) -> bool {
        self.inner.disk.is_full()
    }

    /// Takes the leader's answer to a forwarded command, so that this member applies the command without
    /// waiting for the leader's next message.
    pub fn note_committed(&self, proposed: &Proposed) {
        // If Raft is behind, the leader's next message says the same.
        let _ = self.inner.commit_notices.try_send((proposed.term, proposed.index));
    }

    /// Waits until this member's state holds everything that any member had acknowledged before the call.
    ///
    /// # Errors
    /// [`ReadError::NotLeader`] on followers, [`ReadError::NoQuorum`] also when `limit` passes.
    pub async fn linearizable(&self, limit: Duration) -> Result<(), ReadError> {
        // An age of zero asks a majority anew (ReadIndex). By default, openraft gives up after one lease, which a
        // busy host can exceed.
        let option = LinearizerOption::new(Some(Duration::ZERO), true).with_wait_timeout(limit);
        let read = self.inner.raft.ensure_linearizable(option);
        match TypeConfig::timeout(limit, read).await {
            Err(_) => Err(ReadError::NoQuorum),
            Ok(Ok(_)) => Ok(()),
            Ok(Err(RaftError::Fatal(Fatal::StorageError(error)))) => {
                Err(ReadError::Storage(error.to_string()))
            }
            Ok(Err(RaftError::Fatal(_))) => Err(ReadError::Stopped),
            Ok(Err(RaftError::APIError(LinearizableReadError::QuorumNotEnough(_)))) => {
                Err(ReadError::NoQuorum)
            }
            Ok(Err(RaftError::APIError(LinearizableReadError::ForwardToLeader(forward)))) => {
                Err(ReadError::NotLeader { leader: known(forward) })
            }
        }
    }

    /// Waits until this member has applied the entry at `index`.
    ///
    /// # Errors
    /// [`ReadError::NoQuorum`] when `limit` passes first; [`ReadError::Stopped`].
    pub async fn applied(&self, index: u64, limit: Duration) -> Result<(), ReadError> {
        let wait = self.inner.raft.wait(Some(limit));
        match wait.applied_index_at_least(Some(index), "an entry").await {
            Ok(_) => Ok(()),
            Err(WaitError::Timeout(..)) => Err(ReadError::NoQuorum),
            Err(WaitError::ShuttingDown) => Err(ReadError::Stopped),
        }
    }

    /// Handles a message from another member and returns the encoded answer. Messages of another cluster or
    /// epoch are refused, and the answer says so.
    pub async fn receive(&self, message: &RaftMessage) -> Vec<u8> {
        self.inner.message_receiver.receive(&self.inner.raft, message).await
    }

    /// The refusal for a message from an earlier epoch; none for any other. It changes nothing, so it may be sent
    /// to a former member, which learns from it that it was left behind.
    #[must_use]
    pub fn refuse_earlier(&self, message: &RaftMessage) -> Option<Vec<u8>> {
        let (ours, theirs) = (self.inner.fence.own(), message.epoch);
        (theirs < ours).then(|| message::answer::<()>(&Err(Refusal::OtherEpoch { ours, theirs })))
    }

    /// This member's id.
    #[must_use]
    pub fn id(&self) -> u64 {
        self.inner.id
    }

    /// Whether this member leads, as far as it knows.
    #[must_use]
    pub fn is_leader(&self) -> bool {
        self.leadership().is_self
    }

    /// Who leads, as far as this member knows.
    #[must_use]
    pub fn leadership(&self) -> Leadership {
        leadership::current(&self.inner.raft)
    }

    /// Waits until the leadership differs from `previous`. Start with [`Leadership::default`].
    ///
    /// # Errors
    /// When Raft has stopped.
    pub async fn leadership_changed(&self, previous: &Leadership) -> Result<Leadership, Stopped> {
        leadership::changed(&self.inner.raft, previous).await
    }

    /// Adds a member without a vote, which then starts to receive the log. Returns when the change is
    /// committed, not when the member has caught up.
    ///
    /// # Errors
    /// [`ChangeError`].
    pub async fn add_learner(&self, id: u64, address: &str, limit: Duration) -> Result<(), ChangeError> {
        self.inner.changes.add(&self.inner.raft, id, address.to_owned(), limit).await
    }

    /// Changes the address at which other managers reach a member.
    ///
    /// # Errors
    /// [`ChangeError`].
    pub async fn readdress(&self, id: u64, address: &str, limit: Duration) -> Result<(), ChangeError> {
        self.inner.addresses.lock().insert(id, address.to_owned());
        self.inner.changes.readdress(&self.inner.raft, id, address.to_owned(), limit).await
    }

    /// Gives a learner its vote.
    ///
    /// # Errors
    /// [`ChangeError`].
    pub async fn promote(&self, id: u64, limit: Duration) -> Result<(), ChangeError> {
        self.inner.changes.promote(&self.inner.raft, id, limit).await
    }

    /// Removes a member, voter or learner. The removed member is not told and must be stopped by other means.
    ///
    /// # Errors
    /// [`ChangeError`]; the last voter cannot be removed.
    pub async fn remove(&self, id: u64, limit: Duration) -> Result<(), ChangeError> {
        self.inner.changes.remove(&self.inner.raft, id, limit).await
    }

    /// Hands leadership to another voter and waits until this member no longer leads.
    ///
    /// # Errors
    /// [`ChangeError::Refused`] when the other member has no vote: the leader would accept no commands while
    /// it waits for that member to take over, possibly forever. [`ProposeError::NotLeader`] when this member
    /// does not lead. [`ProposeError::Unknown`] when it still leads at the deadline; the other member may be
    /// behind or down.
    pub async fn transfer_leader(&self, to: u64, limit: Duration) -> Result<(), ChangeError> {
        let before = self.leadership();
        if !before.is_self {
            let leader = before.leader.map(|leader| (leader.id, leader.address));
            return Err(ProposeError::NotLeader { leader }.into());
        }
        if to == self.inner.id {
            return Ok(());
        }
        if !self.metrics().members.get(&to).is_some_and(|member| member.voter) {
            return Err(ChangeError::Refused(format!("member {to} has no vote, so it cannot lead")));
        }
        self.inner.raft.trigger().transfer_leader(to).await.map_err(|error| fatal(&error))?;
        let lost = async {
            let mut now = before;
            while now.is_self {
                now = self.leadership_changed(&now).await.map_err(|_| ProposeError::Stopped)?;
            }
            Ok::<_, ProposeError>(())
        };
        Ok(TypeConfig::timeout(limit, lost).await.unwrap_or(Err(ProposeError::Unknown))?)
    }

    /// Takes a snapshot now, in addition to the regular ones.
    ///
    /// # Errors
    /// When Raft has stopped.
    pub async fn snapshot(&self) -> Result<(), Stopped> {
        let asked = self.inner.raft.trigger().snapshot().await;
        asked.map_err(|error| Stopped { reason: error.to_string() })
    }

    /// Limits the size of the log. Takes a snapshot when the entries since the last one take more space than
    /// that snapshot and more than [`Timings::snapshot_bytes`](crate::Timings::snapshot_bytes). Removes the
    /// entries that a snapshot covers, except the last [`Timings::kept_bytes`](crate::Timings::kept_bytes).
    /// Must be called regularly. Returns true when it has started something; it should then be called again
    /// soon.
    ///
    /// # Errors
    /// When Raft has stopped.
    pub async fn limit_log(&self) -> Result<bool, Stopped> {
        let stopped = |reason: String| Stopped { reason };
        let [least, kept] = self.inner.limits;
        let (snapshots, log) = (&self.inner.snapshots, &self.inner.log);
        let covered = snapshots.covers().unwrap_or_default();
        let weight = log.weigh(covered, kept).await.map_err(|error| stopped(error.to_string()))?;
        let purged = log.purged().map_or(0, |purged| purged.index());
        let forgotten = weight.kept_from.checked_sub(1).filter(|last| *last > purged);
        if let Some(last) = forgotten {
            let asked = self.inner.raft.trigger().purge_log(last).await;
            asked.map_err(|error| stopped(error.to_string()))?;
        }
        let due = weight.after_snapshot > least.max(snapshots.size());
        if due {
            self.snapshot().await?;
        }
        Ok(due || forgotten.is_some())
    }

    /// Changes the key of the log and the snapshot. New files use the new key at once, and existing files are
    /// encrypted again with it. After this has succeeded, no file in this member's directory needs an older
    /// key. Before the call, the key must be stored where the next [`RaftNode::open`] finds it, together with
    /// the older keys.
    ///
    /// # Errors
    /// [`RekeyError`]. Older keys are then still needed, and the call can be repeated.
    pub async fn rekey(&self, key: Key) -> Result<(), RekeyError> {
        self.inner.rekeying.run(key).await
    }

    /// Makes versions of Skep that do not know this format refuse to open this member's directory; their
    /// error names the format. Otherwise they would read the state without its new parts.
    pub async fn raise_format(&self, format: u8) -> std::io::Result<()> {
        self.inner.rekeying.raise_format(format).await
    }

    /// Waits until this member learns that the cluster was recovered without it and continued in a later
    /// epoch. Returns that epoch.
    pub async fn left_behind(&self) -> u64 {
        self.inner.fence.passed().await
    }

    /// The later epoch, if this member knows that the cluster continued without it.
    #[must_use]
    pub fn later_epoch(&self) -> Option<u64> {
        self.inner.fence.later()
    }

    /// Waits until it is known that this member's disk no longer has entries that the member had
    /// acknowledged, because the disk was emptied or restored to an older state. The member must not vote any
    /// more: stop it, and join again as a new member. Returns the index that it had acknowledged.
    pub async fn disk_lost(&self) -> u64 {
        self.inner.witness.lose().await
    }

    /// Whether the disk is known to have lost acknowledged entries, as [`RaftNode::disk_lost`] reports.
    #[must_use]
    pub fn has_lost_disk(&self) -> bool {
        self.inner.witness.lost().is_some()
    }

    /// The state of this member at this moment.
    #[must_use]
    pub fn metrics(&self) -> Metrics {
        metrics::read(&self.inner.raft)
    }

    /// Stops Raft. Nothing that was acknowledged is lost. Calls in progress end with `Stopped` or `Unknown`.
    pub async fn shutdown(&self) {
        if let Err(error) = self.inner.raft.shutdown().await {
            tracing::warn!(%error, "Raft did not stop cleanly");
        }
    }
}

pub(crate) fn fatal(error: &Fatal<TypeConfig>) -> ProposeError {
    match error {
        Fatal::StorageError(error) => ProposeError::Storage(error.to_string()),
        Fatal::Panicked | Fatal::Stopped => ProposeError::Stopped,
    }
}

pub(crate) fn refused(forward: ForwardToLeader<TypeConfig>) -> ProposeError {
    ProposeError::NotLeader { leader: known(forward) }
}

fn known(forward: ForwardToLeader<TypeConfig>) -> Option<(u64, String)> {
    Some((forward.leader_id?, forward.leader_node?.address))
}
