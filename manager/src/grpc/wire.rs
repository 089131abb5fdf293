//! Runs a manager's gRPC services over connections supplied by the caller (feature `testing`). The simulator
//! uses in-memory pipes.

use skep_model::ClusterId;
use skep_raft::Transport;
use skep_runtime::Env;
use skep_wire::v1::dispatcher_server::Dispatcher;
use skep_wire::v1::raft_server::Raft;
use tonic::service::Routes;
use tonic::transport::Channel;

pub use crate::consensus::call_stream::{Replies, answer_calls};
use crate::consensus::transport::GrpcTransport;
use crate::grpc::dispatcher::DispatcherServer;
use crate::grpc::listener;
use crate::grpc::raft::RaftServer;
use crate::{Core, LeaderCalls};

/// Sends messages to other managers over channels made by `connect`, one to each manager.
pub fn transport(
    env: Env,
    connect: impl Fn(&str) -> Channel + Send + Sync + 'static,
) -> impl Transport + LeaderCalls {
    GrpcTransport::over(env, connect, || 0)
}

/// The service for messages from other managers. The connection's `TlsPeer` identifies the caller.
pub fn raft(core: &Core, cluster: ClusterId) -> impl Raft + use<> {
    RaftServer::new(core, core.authorizer(cluster))
}

/// The service for calls from agents. The connection's `TlsPeer` identifies the caller.
pub fn dispatcher(core: &Core, cluster: ClusterId) -> impl Dispatcher + use<> {
    DispatcherServer::new(core.slot().clone(), core.authorizer(cluster), core.quorum())
}

/// The routes for calls from agents and managers, with the same limits as on the real port.
pub fn routes(dispatcher: impl Dispatcher, raft: impl Raft) -> Routes {
    listener::routes(dispatcher, raft, Ok)
}
