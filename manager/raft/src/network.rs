//! The sending side: turns openraft's calls into messages.

use std::collections::BTreeMap;
use std::future::Future;
use std::io::Read;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use futures::{Stream, StreamExt, stream};
use openraft::base::{BoxFuture, BoxStream};
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Timeout, Unreachable};
use openraft::network::{RPCOption, stream_append_sequential};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse,
    VoteRequest, VoteResponse,
};
use openraft::type_config::TypeConfigExt;
use openraft::{OptionalSend, RPCTypes, RaftNetworkFactory, RaftNetworkV2};
use parking_lot::Mutex;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::bodies::{Appended, Candidacy};
use crate::commit_notices::thinned;
use crate::fence::Fence;
use crate::message::{MessageKind, Piece, PieceTaken, RaftMessage, Refusal};
use crate::snapshots::SnapshotData;
use crate::spare::{REST, Spare};
use crate::transport::{Transport, TransportError};
use crate::types::{Blob, Member, TypeConfig, Vote};
use crate::witness::Witness;

/// How many unencrypted bytes of a snapshot are sent per message.
const PIECE_BYTES: usize = 1 << 20;

type Answer<T> = Result<T, RPCError<TypeConfig>>;

/// The members' addresses by id. openraft keeps a member's connection when its address changes, so each call looks here.
pub(crate) type Addresses = Arc<Mutex<BTreeMap<u64, String>>>;

/// What the connections to all other members share.
pub(crate) struct Network {
    pub(crate) transport: Arc<dyn Transport>,
    pub(crate) addresses: Addresses,
    pub(crate) id: u64,
    pub(crate) cluster: u128,
    pub(crate) epoch: u64,
    /// How long a follower may take to store entries. openraft would allow one heartbeat interval, and send a
    /// busy follower the same entries again and again.
    pub(crate) append_limit: Duration,
    pub(crate) sendings: AtomicU64,
    pub(crate) spare: Arc<Spare>,
    pub(crate) fence: Fence,
    pub(crate) witness: Witness,
}

/// Creates a [`Peer`] for every other member.
pub(crate) struct Peers(pub(crate) Arc<Network>);

impl RaftNetworkFactory<TypeConfig> for Peers {
    type Network = Peer;

    async fn new_client(&mut self, target: u64, node: &Member) -> Peer {
        self.0.addresses.lock().insert(target, node.address.clone());
        Peer { network: self.0.clone(), target, rests: Arc::default(), sends_heartbeats: false }
    }

    async fn new_heartbeat_client(&mut self, target: u64, node: &Member) -> Peer {
        Peer { sends_heartbeats: true, ..self.new_client(target, node).await }
    }
}

/// The connection to one other member.
pub(crate) struct Peer {
    network: Arc<Network>,
    target: u64,
    /// Whether the next entries can wait ([`crate::spare`]).
    rests: Arc<AtomicBool>,
    sends_heartbeats: bool,
}

impl Peer {
    async fn call<A: DeserializeOwned>(
        &self,
        kind: MessageKind,
        action: RPCTypes,
        request: &impl Serialize,
        limit: Duration,
    ) -> Result<A, RPCError<TypeConfig>> {
        let body = postcard::to_allocvec(request).map_err(|error| NetworkError::new(&error))?;
        let Network { id, cluster, epoch, .. } = *self.network;
        if let Some(acknowledged) = self.network.witness.lost() {
            let held = self.network.witness.held();
            return Err(Unreachable::new(&Refusal::Older { member: id, acknowledged, held }).into());
        }
        let (held, known) = (self.network.witness.held(), self.network.witness.known());
        let message = RaftMessage { kind, cluster, epoch, from: id, to: self.target, held, known, body };
        let address = self.network.addresses.lock().get(&self.target).cloned().unwrap_or_default();
        let call = self.network.transport.call(self.target, &address, message);
        let bytes = match TypeConfig::timeout(limit, call).await {
            Ok(Ok(bytes)) => bytes,
            Ok(Err(error @ TransportError::Unreachable(_))) => return Err(Unreachable::new(&error).into()),
            Ok(Err(error @ TransportError::Failed(_))) => return Err(NetworkError::new(&error).into()),
            Err(_) => return Err(Timeout { action, id, target: self.target, timeout: limit }.into()),
        };
        let answer: Result<A, Refusal> =
            postcard::from_bytes(&bytes).map_err(|error| NetworkError::new(&error))?;
        answer.map_err(|refusal| self.refused(&address, &refusal))
    }

    fn refused(&self, address: &str, refusal: &Refusal) -> RPCError<TypeConfig> {
        if let Refusal::OtherEpoch { ours, .. } = refusal {
            // In a refusal, `ours` is the epoch of the member that refused.
            self.network.fence.hear(*ours);
        }
        if let Refusal::Older { member, acknowledged, .. } = refusal
            && *member == self.network.id
        {
            self.network.witness.check(*acknowledged);
        }
        tracing::warn!(target = self.target, address, %refusal, "a manager refused a message");
        match refusal {
            // The refused message was delayed: by now this member has stored more than the message said.
            Refusal::Older { .. } if self.network.witness.lost().is_none() => {
                NetworkError::new(refusal).into()
            }
            Refusal::SnapshotLost(_) => NetworkError::new(refusal).into(),
            _ => Unreachable::new(refusal).into(),
        }
    }
}

impl RaftNetworkV2<TypeConfig> for Peer {
    type SnapshotData = SnapshotData;

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Answer<AppendResult<TypeConfig>> {
        let (term, witness) = (rpc.vote.leader_id().term, &self.network.witness);
        witness.leads(term, rpc.leader_commit.map(|committed| committed.index()));
        // openraft sends no heartbeat while the last one is unanswered, so a lost one must not last as long as the lease.
        let limit = if self.sends_heartbeats { option.hard_ttl() } else { self.network.append_limit };
        let appended: Appended = self.call(MessageKind::Append, RPCTypes::AppendEntries, &rpc, limit).await?;
        let answer = appended.into_result(&rpc).map_err(|refusal| NetworkError::new(&refusal))?;
        if let Ok(Some(stored)) = &answer {
            let index = stored.index();
            witness.acknowledged(term, self.target, index);
            let rests = !rpc.entries.is_empty() && self.network.spare.stored(self.target, (term, index));
            self.rests.store(rests, Ordering::Relaxed);
        }
        Ok(answer)
    }

    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        option: RPCOption,
    ) -> BoxFuture<'s, Answer<BoxStream<'s, Answer<AppendResult<TypeConfig>>>>>
    where
        S: Stream<Item = AppendEntriesRequest<TypeConfig>> + OptionalSend + Unpin + 'static,
    {
        // The rest comes before the next message is made, so that it takes all entries until then.
        let rested = stream::unfold((input, Arc::clone(&self.rests)), |(mut input, rests)| async move {
            if rests.swap(false, Ordering::Relaxed) {
                TypeConfig::sleep(REST).await;
            }
            Some((input.next().await?, (input, rests)))
        });
        stream_append_sequential(self, Box::pin(thinned(Box::pin(rested))), option)
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        self.call(MessageKind::Vote, RPCTypes::Vote, &Candidacy::new(&rpc), option.hard_ttl()).await
    }

    async fn pre_vote(
        &mut self,
        rpc: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        self.call(MessageKind::PreVote, RPCTypes::PreVote, &Candidacy::new(&rpc), option.hard_ttl()).await
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        mut snapshot: openraft::alias::SnapshotOf<TypeConfig, SnapshotData>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        let mut cancel = std::pin::pin!(cancel);
        let sending = self.network.sendings.fetch_add(1, Ordering::Relaxed);
        let mut offset = 0;
        let mut bytes = piece(&mut snapshot.snapshot)?;
        loop {
            let next = piece(&mut snapshot.snapshot)?;
            let (length, last) = (bytes.len() as u64, next.is_empty());
            let piece =
                Piece { vote, meta: snapshot.meta.clone(), sending, offset, last, bytes: Blob(bytes) };
            let call = self.call(MessageKind::Snapshot, RPCTypes::InstallSnapshot, &piece, option.hard_ttl());
            let taken: PieceTaken = tokio::select! {
                biased;
                closed = &mut cancel => return Err(closed.into()),
                taken = call => taken?,
            };
            // The receiver has installed the snapshot. If it knows a newer leader, its vote says so.
            if let Some(vote) = taken.installed {
                // The witness does not count this as an acknowledgement: when a snapshot is sent again, the
                // receiver may answer while it is still installing the first one.
                return Ok(SnapshotResponse::new(vote));
            }
            if last {
                let error = Refusal::SnapshotLost(
                    "the receiver did not accept the last piece as the last".to_owned(),
                );
                return Err(NetworkError::new(&error).into());
            }
            offset += length;
            bytes = next;
        }
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<TypeConfig>, RPCError<TypeConfig>> {
        self.call(MessageKind::TransferLeader, RPCTypes::TransferLeader, &request, option.hard_ttl()).await
    }
}

/// The next piece of a snapshot; empty at its end.
fn piece(snapshot: &mut SnapshotData) -> Result<Vec<u8>, StreamingError<TypeConfig>> {
    let mut bytes = Vec::with_capacity(PIECE_BYTES);
    let read = (&mut snapshot.reader).take(PIECE_BYTES as u64).read_to_end(&mut bytes);
    read.map_err(|error| NetworkError::new(&error))?;
    Ok(bytes)
}
