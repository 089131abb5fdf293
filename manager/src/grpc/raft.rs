//! Receives the messages of other managers over gRPC.

use futures::future::join_all;
use skep_model::{NodeId, NodeRole, deadlines};
use skep_raft::{Proposed, RaftMessage, RaftNode};
use skep_store::StoreWriter;
use skep_wire::v1::raft_server::Raft;
use skep_wire::v1::{
    NumberedCall, PingRequest, PingResponse, ProposeAllRequest, ProposeAllResponse, ProposeRequest,
    ProposeResponse, ProposeResult, RaftCall, RaftReply, ReadIndexRequest, ReadIndexResponse,
};
use tonic::{Request, Response, Status, Streaming};

use crate::Core;
use crate::ca::authorize::Authorizer;
use crate::consensus::call_stream::{Replies, answer_calls};
use crate::consensus::status::{of_propose, of_read};
use crate::peer_versions::ManagerVersions;

/// Serves the gRPC calls of other managers.
#[derive(Clone, Debug)]
pub(crate) struct RaftServer {
    raft: RaftNode,
    writer: StoreWriter,
    authorizer: Authorizer,
    versions: ManagerVersions,
}

impl RaftServer {
    pub(crate) fn new(core: &Core, authorizer: Authorizer) -> Self {
        let (raft, writer, versions) =
            (core.raft().clone(), core.writer().clone(), core.manager_versions().clone());
        Self { raft, writer, authorizer, versions }
    }

    /// Checks a call that a follower makes for a user, who then waits for that follower's state.
    async fn for_user<T: Sync>(&self, request: &Request<T>) -> Result<(), Status> {
        self.versions.admit_caller(self.only_managers(request)?).await?;
        self.authorizer.raft_id(request).into_iter().for_each(|id| self.raft.awaited_at(id));
        Ok(())
    }

    fn only_managers<T>(&self, request: &Request<T>) -> Result<NodeId, Status> {
        // The leader knows which managers were removed or demoted.
        let peer = match self.raft.is_leader() {
            true => self.authorizer.member(request)?,
            false => self.authorizer.manager(request)?,
        };
        match peer.role {
            NodeRole::Manager => self.authorizer.refuse_clone(request, peer).map(|()| peer.node),
            NodeRole::Worker => Err(Status::permission_denied("only managers take part in Raft")),
        }
    }
}

#[tonic::async_trait]
impl Raft for RaftServer {
    type CallsStream = Replies;

    async fn calls(&self, request: Request<Streaming<NumberedCall>>) -> Result<Response<Replies>, Status> {
        self.only_managers(&request)?;
        Ok(Response::new(answer_calls(self.clone(), request)))
    }

    async fn call(&self, request: Request<RaftCall>) -> Result<Response<RaftReply>, Status> {
        let is_certified = self.authorizer.certified(&request)?.role == NodeRole::Manager;
        let message = is_certified.then(|| RaftMessage::decode(&request.get_ref().message)).flatten();
        // Managers that a recovery left behind are workers now. Unless they hear of it, they elect a leader of
        // their own.
        if let Some(message) = message.as_ref().and_then(|message| self.raft.refuse_earlier(message)) {
            return Ok(Response::new(RaftReply { message }));
        }
        self.versions.admit_caller(self.only_managers(&request)?).await?;
        self.authorizer.note_raft_message(&request);
        let message = message.ok_or_else(|| Status::invalid_argument("not a message of Raft"))?;
        Ok(Response::new(RaftReply { message: self.raft.receive(&message).await }))
    }

    async fn propose(&self, request: Request<ProposeRequest>) -> Result<Response<ProposeResponse>, Status> {
        self.for_user(&request).await?;
        let _turn = self.writer.turn().await;
        let proposed = self.raft.propose(&request.into_inner().command, deadlines::FORWARDED_WRITE).await;
        let proposed = proposed.map_err(|error| of_propose(&error))?;
        Ok(Response::new(response(proposed)))
    }

    async fn propose_all(
        &self,
        request: Request<ProposeAllRequest>,
    ) -> Result<Response<ProposeAllResponse>, Status> {
        self.for_user(&request).await?;
        let _turn = self.writer.turn().await;
        let commands = request.into_inner().commands;
        let all = commands.iter().map(|command| self.raft.propose(command, deadlines::FORWARDED_WRITE));
        let results = join_all(all).await.into_iter().map(|proposed| match proposed {
            Ok(proposed) => {
                let proposed = response(proposed);
                ProposeResult { proposed: Some(proposed), ..ProposeResult::default() }
            }
            Err(error) => {
                let status = of_propose(&error);
                let (code, message) = (status.code().into(), status.message().to_owned());
                ProposeResult { proposed: None, code, message }
            }
        });
        Ok(Response::new(ProposeAllResponse { results: results.collect() }))
    }

    async fn read_index(
        &self,
        request: Request<ReadIndexRequest>,
    ) -> Result<Response<ReadIndexResponse>, Status> {
        self.for_user(&request).await?;
        self.raft.linearizable(deadlines::LEADER_CONFIRMED).await.map_err(|error| of_read(&error))?;
        // The applied state of this leader now includes everything that was acknowledged before the call.
        let index = self.raft.metrics().applied.unwrap_or_default();
        Ok(Response::new(ReadIndexResponse { index }))
    }

    async fn ping(&self, request: Request<PingRequest>) -> Result<Response<PingResponse>, Status> {
        self.only_managers(&request)?;
        Ok(Response::new(PingResponse { format: skep_wire::FORMAT }))
    }
}

fn response(proposed: Proposed) -> ProposeResponse {
    ProposeResponse { index: proposed.index, term: proposed.term, outcome: proposed.response }
}
