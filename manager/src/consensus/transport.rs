//! Sends messages to other managers over gRPC.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use skep_identity::{LiveIdentity, raft_channel};
use skep_macros::boxed_async;
use skep_raft::{ProposeError, Proposed, RaftMessage, ReadError, Transport, TransportError};
use skep_runtime::Env;
use skep_wire::v1::{PingRequest, RaftCall, ReadIndexRequest};
use tonic::transport::Channel;
use tonic::{Code, Request};

use crate::consensus::forwarding::Forwarding;
use crate::consensus::leader_calls::LeaderCalls;
use crate::consensus::link::RaftLink;

/// Maximum message size in bytes. It has to hold a part of a snapshot or a batch of log entries.
pub(crate) const MESSAGE_BYTES_MAX: usize = 64 << 20;

/// Sends messages to other managers, with one connection to each.
pub(crate) struct GrpcTransport {
    env: Env,
    connect: Box<dyn Fn(&str) -> Channel + Send + Sync>,
    version: Box<dyn Fn() -> u64 + Send + Sync>,
    /// Connections by address, each with the certificate version that it was made with.
    links: Mutex<BTreeMap<String, (u64, Arc<RaftLink>)>>,
    /// Users' writes by the leader's address.
    forwarding: Mutex<BTreeMap<String, Forwarding>>,
}

impl std::fmt::Debug for GrpcTransport {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("GrpcTransport").finish_non_exhaustive()
    }
}

impl GrpcTransport {
    /// Connects with the node's certificate. A renewed certificate takes effect with the next message.
    pub(crate) fn new(env: Env, identity: LiveIdentity) -> Self {
        let shown = identity.clone();
        let connect = move |address: &str| raft_channel(&shown, address.to_owned());
        Self::over(env, connect, move || identity.version())
    }

    /// Uses channels that `connect` makes to an address (`host:port`). Replaces them when `version` changes.
    pub(crate) fn over(
        env: Env,
        connect: impl Fn(&str) -> Channel + Send + Sync + 'static,
        version: impl Fn() -> u64 + Send + Sync + 'static,
    ) -> Self {
        Self {
            env,
            connect: Box::new(connect),
            version: Box::new(version),
            links: Mutex::default(),
            forwarding: Mutex::default(),
        }
    }

    fn link(&self, address: &str) -> Arc<RaftLink> {
        let version = (self.version)();
        let mut links = self.links.lock();
        let fresh = links.get(address).filter(|(made, _)| *made == version).map(|(_, link)| Arc::clone(link));
        fresh.unwrap_or_else(|| {
            let link = Arc::new(RaftLink::new(self.env.clone(), (self.connect)(address)));
            links.insert(address.to_owned(), (version, Arc::clone(&link)));
            link
        })
    }
}

#[boxed_async]
impl Transport for GrpcTransport {
    async fn call(
        &self,
        _target: u64,
        address: &str,
        message: RaftMessage,
    ) -> Result<Vec<u8>, TransportError> {
        let call = RaftCall { message: message.encode() };
        let answer = self.link(address).call(call).await.map_err(|status| {
            let text = status.message().to_owned();
            match status.code() {
                Code::Unavailable | Code::PermissionDenied => TransportError::Unreachable(text),
                _ => TransportError::Failed(text),
            }
        })?;
        Ok(answer.message)
    }
}

#[boxed_async]
impl LeaderCalls for GrpcTransport {
    async fn propose(
        &self,
        address: &str,
        command: &[u8],
        limit: Duration,
    ) -> Result<Proposed, ProposeError> {
        let forwarding = {
            let mut all = self.forwarding.lock();
            all.entry(address.to_owned()).or_default().clone()
        };
        forwarding.propose(&self.env, self.link(address), command, limit).await
    }

    async fn read_index(&self, address: &str, limit: Duration) -> Result<u64, ReadError> {
        let mut request = Request::new(ReadIndexRequest {});
        request.set_timeout(limit);
        let answer = self.link(address).client().read_index(request).await;
        // Whatever went wrong, the next leader may answer.
        Ok(answer.map_err(|_| ReadError::NotLeader { leader: None })?.into_inner().index)
    }

    async fn format(&self, address: &str, limit: Duration) -> Option<u32> {
        let mut request = Request::new(PingRequest {});
        request.set_timeout(limit);
        let answer = self.link(address).client().ping(request).await.ok()?;
        Some(answer.into_inner().format)
    }
}
