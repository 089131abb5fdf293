//! The receiving side: checks that a message is from the same cluster and epoch, then does what it asks.

use std::sync::Arc;

use openraft::Snapshot;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::Fatal;
use openraft::raft::{TransferLeaderRequest, VoteRequest};
use tokio::sync::{Mutex, Notify};

use crate::bodies::{Appended, Candidacy, last_entry};
use crate::fence::Fence;
use crate::message::{self, MessageKind, Piece, PieceTaken, RaftMessage, Refusal};
use crate::snapshot_receiver::SnapshotReceiver;
use crate::snapshots::Snapshots;
use crate::types::{Raft, TypeConfig};
use crate::witness::Witness;

pub(crate) struct MessageReceiver {
    id: u64,
    cluster: u128,
    fence: Fence,
    witness: Witness,
    snapshots: Snapshots,
    incoming: Mutex<SnapshotReceiver>,
    /// Notified when entries or a heartbeat were accepted.
    pub(crate) heard: Arc<Notify>,
}

impl MessageReceiver {
    pub(crate) fn new(id: u64, cluster: u128, fence: Fence, witness: Witness, snapshots: Snapshots) -> Self {
        Self { id, cluster, fence, witness, snapshots, incoming: Mutex::default(), heard: Arc::default() }
    }

    pub(crate) async fn receive(&self, raft: &Raft, message: &RaftMessage) -> Vec<u8> {
        let body = &message.body;
        if let Err(refusal) = self.fence(message) {
            tracing::warn!(from = message.from, %refusal, "refused a message");
            return message::answer::<()>(&Err(refusal));
        }
        // openraft would log an error for each heartbeat.
        if let Some(failure) = crate::leadership::failure(raft) {
            return message::answer::<()>(&Err(stopped(failure)));
        }
        match message.kind {
            MessageKind::Append => message::answer(&self.append(raft, body).await),
            MessageKind::Vote => message::answer(&match vote_request(raft, body) {
                Ok(request) => raft.vote(request).await.map_err(stopped),
                Err(refusal) => Err(refusal),
            }),
            MessageKind::PreVote => message::answer(&match vote_request(raft, body) {
                Ok(request) => raft.pre_vote(request).await.map_err(stopped),
                Err(refusal) => Err(refusal),
            }),
            MessageKind::Snapshot => message::answer(&self.piece(raft, message).await),
            MessageKind::TransferLeader => {
                message::answer(&match message::decode::<TransferLeaderRequest<TypeConfig>>(body) {
                    Ok(request) => raft.handle_transfer_leader(request).await.map_err(stopped),
                    Err(refusal) => Err(refusal),
                })
            }
        }
    }

    async fn append(&self, raft: &Raft, body: &[u8]) -> Result<Appended, Refusal> {
        let request = message::decode(body)?;
        let last = last_entry(&request);
        let result = raft.append_entries(request).await.map_err(stopped)?;
        if result.is_ok() {
            self.heard.notify_waiters();
        }
        Ok(Appended::new(result, last))
    }

    fn fence(&self, message: &RaftMessage) -> Result<(), Refusal> {
        if message.cluster != self.cluster {
            return Err(Refusal::OtherCluster);
        }
        if message.to != self.id {
            return Err(Refusal::OtherMember(self.id));
        }
        if message.epoch != self.fence.own() {
            self.fence.hear(message.epoch);
            return Err(Refusal::OtherEpoch { ours: self.fence.own(), theirs: message.epoch });
        }
        let older = |member, acknowledged, held| Err(Refusal::Older { member, acknowledged, held });
        let sender = self.witness.hear(message.from, message.held, &message.known);
        // Only a member that asks for a vote can do harm. Any other message may just have been delayed.
        let asks = matches!(message.kind, MessageKind::Vote | MessageKind::PreVote);
        if let Some(acknowledged) = sender.filter(|_| asks) {
            return older(message.from, acknowledged, message.held);
        }
        match self.witness.lost() {
            Some(acknowledged) => older(self.id, acknowledged, self.witness.held()),
            None => Ok(()),
        }
    }

    async fn piece(&self, raft: &Raft, message: &RaftMessage) -> Result<PieceTaken, Refusal> {
        let piece: Piece = message::decode(&message.body)?;
        // Locked until the snapshot is installed: a second sender must not replace the received file before
        // that.
        let mut incoming = self.incoming.lock().await;
        let Some(snapshot) = incoming.take(&self.snapshots, message.from, &piece)? else {
            return Ok(PieceTaken { installed: None });
        };
        let snapshot = Snapshot { meta: piece.meta, snapshot };
        let response = raft
            .install_full_snapshot(piece.vote, snapshot)
            .await
            .map_err(|error: Fatal<_>| stopped(error))?;
        Ok(PieceTaken { installed: Some(response.vote) })
    }
}

fn vote_request(raft: &Raft, body: &[u8]) -> Result<VoteRequest<TypeConfig>, Refusal> {
    let own_vote = raft.server_metrics().borrow_watched().vote;
    Ok(message::decode::<Candidacy>(body)?.into_request(own_vote))
}

fn stopped(error: impl std::fmt::Display) -> Refusal {
    Refusal::Stopped(error.to_string())
}
