//! Reads a node's logs without a leader, over the port on which nodes exchange images.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use skep_identity::{LiveIdentity, TlsPeer, node_channel};
use skep_model::protocol::IMAGE_PORT;
use skep_model::{CallPiece, ClusterId, NodeCall, NodeId, NodeRole};
use skep_runtime::{Duplex, Env, Latest};
use skep_wire::v1;
use tonic::service::Routes;
use tonic::{Request, Response, Status, Streaming};

use super::client::{PIECES_QUEUED, RelayCallError, begun, open};
use crate::grpc::relay::{Pieces, joined, start};

/// Time limit for connecting. Without a quorum, some nodes are surely gone.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// Answers the managers that this node knows.
pub struct DirectLogs {
    pub env: Env,
    pub cluster: ClusterId,
    /// Their addresses. A certificate alone would not do: a demoted manager keeps its own.
    pub managers: Latest<Vec<String>>,
    /// Starts to answer a call.
    pub serve: Arc<dyn Fn(NodeCall, Duplex<CallPiece>) + Send + Sync>,
}

impl std::fmt::Debug for DirectLogs {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("DirectLogs").finish_non_exhaustive()
    }
}

impl DirectLogs {
    /// Adds it to the other services of a port.
    pub fn beside(self, others: Routes) -> Routes {
        others.add_service(v1::relay_server::RelayServer::new(self))
    }

    fn admits(&self, connection: &TlsPeer) -> bool {
        let is_there = |manager: &String| {
            manager.parse().is_ok_and(|it: SocketAddr| Some(it.ip()) == connection.address)
        };
        let is_manager = connection.peer.is_some_and(|peer| {
            peer.cluster == self.cluster && peer.role == NodeRole::Manager && peer.not_after > self.env.now()
        });
        is_manager && self.managers.read(|managers| managers.iter().any(is_there))
    }
}

#[tonic::async_trait]
impl v1::relay_server::Relay for DirectLogs {
    type CallStream = Pieces;
    type AnswerStream = Pieces;

    async fn call(&self, request: Request<Streaming<v1::CallMessage>>) -> Result<Response<Pieces>, Status> {
        if !request.extensions().get().is_some_and(|connection| self.admits(connection)) {
            return Err(Status::permission_denied("the node knows no manager at the caller's address"));
        }
        let mut messages = request.into_inner();
        let (_, call) = start(&mut messages).await?;
        if !reads_logs(&call) {
            return Err(Status::permission_denied("only logs can be read without a leader"));
        }
        let (own, there) = Duplex::new(PIECES_QUEUED);
        (self.serve)(call, there);
        Ok(Response::new(joined(&self.env, messages, own)))
    }

    async fn answer(&self, _: Request<Streaming<v1::CallMessage>>) -> Result<Response<Pieces>, Status> {
        Err(Status::unimplemented("only the leader relays calls"))
    }
}

/// Whether a node answers this call without the leader.
pub fn reads_logs(call: &NodeCall) -> bool {
    match call {
        NodeCall::Logs(..) => true,
        NodeCall::Report(path) => {
            matches!(path.split('?').next(), Some("/system/logs" | "/system/logs/services"))
        }
        NodeCall::Exec(..) | NodeCall::Reach(..) => false,
    }
}

/// Calls a node at this address. Returns the connection once it has started to answer.
///
/// # Errors
/// If the node does not answer, or refuses.
pub async fn call_directly(
    env: &Env,
    identity: &LiveIdentity,
    (node, address): (NodeId, IpAddr),
    call: &NodeCall,
) -> Result<Duplex<CallPiece>, RelayCallError> {
    let channel = node_channel(identity, node, SocketAddr::new(address, IMAGE_PORT).to_string());
    match env.timeout(CONNECT_TIMEOUT, open(env, channel, node, call)).await {
        Ok(Ok(line)) => begun(env, line).await,
        Ok(Err(error)) => Err(RelayCallError::NotDirectly(error.to_string())),
        Err(_) => Err(RelayCallError::NotDirectly("no answer".into())),
    }
}

#[cfg(test)]
mod tests {
    use skep_identity::Peer;
    use skep_model::Timestamp;

    use super::*;

    #[test]
    fn only_a_known_manager_is_answered_and_only_with_logs() {
        let (cluster, managers) = (ClusterId::new(1), Latest::new(vec!["192.0.2.1:2377".to_owned()]));
        let node = DirectLogs { env: Env::real(), cluster, managers, serve: Arc::new(|_, _| {}) };
        let not_after = Timestamp::from_nanos(u64::MAX);
        let manager = Peer { node: NodeId::new(1), role: NodeRole::Manager, cluster, not_after };
        let admits =
            |peer, address: &str| node.admits(&TlsPeer { peer: Some(peer), address: address.parse().ok() });
        assert!(admits(manager, "192.0.2.1") && !admits(manager, "192.0.2.2"));
        for other in [
            Peer { role: NodeRole::Worker, ..manager },
            Peer { cluster: ClusterId::new(2), ..manager },
            Peer { not_after: Timestamp::from_nanos(1), ..manager },
        ] {
            assert!(!admits(other, "192.0.2.1"), "{other:?}");
        }
        let paths = ["/system/logs?service=1", "/system/logs/../df", "DELETE /volumes/a"];
        assert_eq!(paths.map(|path| reads_logs(&NodeCall::Report(path.into()))), [true, false, false]);
    }
}
