//! Serves the relay over gRPC.

use std::sync::Arc;

use futures::StreamExt;
use futures::stream::BoxStream;
use skep_model::{CallId, CallPiece, NodeCall, NodeId, NodeRole};
use skep_runtime::{Duplex, Env};
use skep_wire::v1::call_message::Of;
use skep_wire::{Wire, v1};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Request, Response, Status, Streaming};

use crate::ca::authorize::Authorizer;
use crate::consensus::status::not_leading;
use crate::dispatcher::Dispatcher;
use crate::leader::LeaderSlot;

/// Connects callers with nodes while this manager leads.
#[derive(Debug)]
pub(crate) struct RelayServer {
    env: Env,
    leader: LeaderSlot,
    authorizer: Authorizer,
}

impl RelayServer {
    pub(crate) fn new(env: Env, leader: LeaderSlot, authorizer: Authorizer) -> Self {
        Self { env, leader, authorizer }
    }

    fn dispatcher(&self) -> Result<Arc<Dispatcher>, Status> {
        self.leader.dispatcher().ok_or_else(not_leading)
    }
}

pub(crate) type Pieces = BoxStream<'static, Result<v1::CallMessage, Status>>;

#[tonic::async_trait]
impl v1::relay_server::Relay for RelayServer {
    type CallStream = Pieces;
    type AnswerStream = Pieces;

    async fn call(&self, request: Request<Streaming<v1::CallMessage>>) -> Result<Response<Pieces>, Status> {
        let peer = self.authorizer.member(&request)?;
        if peer.role != NodeRole::Manager {
            return Err(Status::permission_denied(
                "only a manager may call a node: run this command on a manager",
            ));
        }
        let mut messages = request.into_inner();
        let (node, call) = start(&mut messages).await?;
        let line = self.dispatcher()?.call(node, call);
        Ok(Response::new(joined(&self.env, messages, line)))
    }

    async fn answer(&self, request: Request<Streaming<v1::CallMessage>>) -> Result<Response<Pieces>, Status> {
        let peer = self.authorizer.member(&request)?;
        let mut messages = request.into_inner();
        let Some(Of::Join(id)) = messages.message().await?.and_then(|message| message.of) else {
            return Err(Status::invalid_argument("the first message of an answer must name its call"));
        };
        let id = CallId::from_wire(id)?;
        let line = self.dispatcher()?.calls().join(peer.node, id);
        let line = line.ok_or_else(|| Status::not_found("nobody waits for this answer any more"))?;
        Ok(Response::new(joined(&self.env, messages, line)))
    }
}

/// Reads the first message of a call.
pub(crate) async fn start(messages: &mut Streaming<v1::CallMessage>) -> Result<(NodeId, NodeCall), Status> {
    let Some(Of::Start(start)) = messages.message().await?.and_then(|message| message.of) else {
        return Err(Status::invalid_argument(
            "the first message of a call must name the node and the request",
        ));
    };
    let call = start.call.ok_or_else(|| Status::invalid_argument("the call has no request"))?;
    Ok((NodeId::from_wire(start.node)?, NodeCall::from_wire(call)?))
}

/// Forwards messages between this connection and the other end of the call.
pub(crate) fn joined(env: &Env, messages: Streaming<v1::CallMessage>, line: Duplex<CallPiece>) -> Pieces {
    env.spawn("relay", pass_on(messages, line.outgoing)).detach();
    let message = |piece: CallPiece| Ok(v1::CallMessage { of: Some(Of::Piece(piece.to_wire())) });
    ReceiverStream::new(line.incoming).map(message).boxed()
}

/// Forwards messages until either end has closed.
async fn pass_on(mut messages: Streaming<v1::CallMessage>, outgoing: mpsc::Sender<CallPiece>) {
    loop {
        let message = tokio::select! {
            biased;
            () = outgoing.closed() => return,
            message = messages.message() => message,
        };
        let Ok(Some(v1::CallMessage { of: Some(Of::Piece(piece)) })) = message else { return };
        let Ok(piece) = CallPiece::from_wire(piece) else { return };
        if outgoing.send(piece).await.is_err() {
            return;
        }
    }
}
