//! Receives the calls of other managers.

use std::sync::Arc;

use skep_manager::wire::{Replies, answer_calls};
use skep_raft::{MessageKind, RaftMessage};
use skep_wire::v1::raft_server::Raft;
use skep_wire::v1::{
    NumberedCall, PingRequest, PingResponse, ProposeAllRequest, ProposeAllResponse, ProposeRequest,
    ProposeResponse, RaftCall, RaftReply, ReadIndexRequest, ReadIndexResponse,
};
use tonic::{Request, Response, Status, Streaming};

use super::reception::Reception;
use crate::faults::{AT_ANSWER, AT_APPEND, AT_VOTE};

/// Passes the calls of other managers to the product's server, in the manager's simulated life.
pub(super) struct RaftCalls<R> {
    product: Arc<R>,
    reception: Reception,
}

impl<R> RaftCalls<R> {
    /// Wraps the product's server.
    pub(super) fn new(product: R, reception: Reception) -> Self {
        Self { product: Arc::new(product), reception }
    }
}

#[tonic::async_trait]
impl<R: Raft> Raft for RaftCalls<R> {
    type CallsStream = Replies;

    async fn calls(&self, request: Request<Streaming<NumberedCall>>) -> Result<Response<Replies>, Status> {
        let same = Self { product: Arc::clone(&self.product), reception: self.reception.clone() };
        Ok(Response::new(answer_calls(same, request)))
    }

    async fn call(&self, request: Request<RaftCall>) -> Result<Response<RaftReply>, Status> {
        let product = Arc::clone(&self.product);
        let kind = RaftMessage::decode(&request.get_ref().message).map(|message| message.kind);
        let deadly = match kind {
            Some(MessageKind::Vote) => AT_VOTE,
            Some(MessageKind::Append) => AT_APPEND,
            _ => 0,
        };
        self.reception.perform(deadly, async move { product.call(request).await }).await
    }

    async fn propose(&self, request: Request<ProposeRequest>) -> Result<Response<ProposeResponse>, Status> {
        let product = Arc::clone(&self.product);
        self.reception.perform(AT_ANSWER, async move { product.propose(request).await }).await
    }

    async fn propose_all(
        &self,
        request: Request<ProposeAllRequest>,
    ) -> Result<Response<ProposeAllResponse>, Status> {
        let product = Arc::clone(&self.product);
        self.reception.perform(AT_ANSWER, async move { product.propose_all(request).await }).await
    }

    async fn read_index(
        &self,
        request: Request<ReadIndexRequest>,
    ) -> Result<Response<ReadIndexResponse>, Status> {
        let product = Arc::clone(&self.product);
        self.reception.perform(AT_ANSWER, async move { product.read_index(request).await }).await
    }

    async fn ping(&self, request: Request<PingRequest>) -> Result<Response<PingResponse>, Status> {
        let product = Arc::clone(&self.product);
        self.reception.perform(AT_ANSWER, async move { product.ping(request).await }).await
    }
}
