//! Serves the nodes' proxies over gRPC.

use futures::StreamExt;
use futures::stream::BoxStream;
use skep_model::{NodeRole, ProxyReport};
use skep_wire::{Wire, v1};
use tonic::{Request, Response, Status, Streaming};

use crate::ca::authorize::Authorizer;
use crate::consensus::status::not_leading;
use crate::leader::LeaderSlot;

/// Answers while this manager leads.
#[derive(Debug)]
pub(crate) struct ProxiesServer {
    pub(crate) leader: LeaderSlot,
    pub(crate) authorizer: Authorizer,
}

#[tonic::async_trait]
impl v1::proxies_server::Proxies for ProxiesServer {
    type FollowStream = BoxStream<'static, Result<v1::ProxyUpdate, Status>>;

    async fn follow(
        &self,
        request: Request<Streaming<v1::ProxyReport>>,
    ) -> Result<Response<Self::FollowStream>, Status> {
        let peer = self.authorizer.original(&request, 0)?;
        let dispatcher = self.leader.dispatcher().ok_or_else(not_leading)?;
        let read = |report: Result<v1::ProxyReport, Status>| ProxyReport::from_wire(report.ok()?).ok();
        let reports = tokio_stream::StreamExt::map_while(request.into_inner(), read);
        Ok(Response::new(
            dispatcher.follow_routes(peer.node, reports.boxed()).map(|update| Ok(update.to_wire())).boxed(),
        ))
    }

    async fn status(
        &self,
        request: Request<v1::ProxyStatusRequest>,
    ) -> Result<Response<v1::ProxyStatus>, Status> {
        if self.authorizer.member(&request)?.role != NodeRole::Manager {
            return Err(Status::permission_denied("only a manager may ask for the state of routes"));
        }
        Ok(Response::new(self.leader.dispatcher().ok_or_else(not_leading)?.proxy_status().to_wire()))
    }
}
