//! Receives the calls of agents.

use std::sync::Arc;

use futures::StreamExt;
use futures::stream::BoxStream;
use skep_identity::TlsPeer;
use skep_model::SessionId;
use skep_wire::Wire;
use skep_wire::v1::dispatcher_server::Dispatcher;
use skep_wire::v1::{
    AttachRequest, AttachResponse, ClockRequest, ClockResponse, DiagnoseRequest, DiagnoseResponse,
    DoctorRequest, DoctorResponse, HeartbeatRequest, HeartbeatResponse, KeepAttachmentsRequest,
    KeepAttachmentsResponse, NamedImagesRequest, NamedImagesResponse, RangesRequest, RangesResponse,
    ReportRequest, ReportResponse, RestartingRequest, RestartingResponse, SessionMessage, SessionRequest,
};
use tonic::{Request, Response, Status};

use super::reception::Reception;
use crate::faults::AT_ANSWER;
use crate::plant::Plant;
use crate::world::World;

/// Passes the calls of agents to the product's server, in the manager's simulated life.
pub(super) struct AgentCalls<D> {
    product: Arc<D>,
    reception: Reception,
}

impl<D> AgentCalls<D> {
    /// Wraps the product's server.
    pub(super) fn new(product: D, reception: Reception) -> Self {
        Self { product: Arc::new(product), reception }
    }
}

/// The agent that makes a call.
fn caller<T>(world: &World, request: &Request<T>) -> Result<usize, Status> {
    let peer = request.extensions().get::<TlsPeer>().and_then(|connection| connection.peer);
    let agent = peer.and_then(|peer| world.agents.of_node(peer.node));
    agent.ok_or_else(|| Status::unauthenticated("not an agent"))
}

fn session_of(update: &Result<SessionMessage, Status>) -> Option<SessionId> {
    SessionId::from_wire(update.as_ref().ok()?.session.clone()).ok()
}

#[tonic::async_trait]
impl<D: Dispatcher> Dispatcher for AgentCalls<D> {
    type SessionStream = BoxStream<'static, Result<SessionMessage, Status>>;

    async fn session(
        &self,
        request: Request<SessionRequest>,
    ) -> Result<Response<Self::SessionStream>, Status> {
        let (product, world, manager) =
            (Arc::clone(&self.product), self.reception.world()?, self.reception.site);
        let agent = caller(&world, &request)?;
        let work = async move {
            let answer = product.session(request).await?;
            let number = world.sessions.number();
            let world = Arc::downgrade(&world);
            Ok(answer.map(|updates| {
                let seen = updates.inspect(move |update| {
                    if let (Some(world), Some(id)) = (world.upgrade(), session_of(update)) {
                        world.sessions.opened(manager, agent, number, id);
                    }
                });
                seen.boxed()
            }))
        };
        self.reception.perform(0, work).await
    }

    async fn clock(&self, request: Request<ClockRequest>) -> Result<Response<ClockResponse>, Status> {
        let product = Arc::clone(&self.product);
        self.reception.perform(0, async move { product.clock(request).await }).await
    }

    async fn ranges(&self, request: Request<RangesRequest>) -> Result<Response<RangesResponse>, Status> {
        let product = Arc::clone(&self.product);
        self.reception.perform(0, async move { product.ranges(request).await }).await
    }

    async fn heartbeat(
        &self,
        request: Request<HeartbeatRequest>,
    ) -> Result<Response<HeartbeatResponse>, Status> {
        let product = Arc::clone(&self.product);
        self.reception.perform(0, async move { product.heartbeat(request).await }).await
    }

    async fn restarting(
        &self,
        request: Request<RestartingRequest>,
    ) -> Result<Response<RestartingResponse>, Status> {
        let product = Arc::clone(&self.product);
        self.reception.perform(AT_ANSWER, async move { product.restarting(request).await }).await
    }

    async fn diagnose(
        &self,
        request: Request<DiagnoseRequest>,
    ) -> Result<Response<DiagnoseResponse>, Status> {
        let product = Arc::clone(&self.product);
        self.reception.perform(0, async move { product.diagnose(request).await }).await
    }

    async fn doctor(&self, request: Request<DoctorRequest>) -> Result<Response<DoctorResponse>, Status> {
        let product = Arc::clone(&self.product);
        self.reception.perform(0, async move { product.doctor(request).await }).await
    }

    async fn attach(&self, request: Request<AttachRequest>) -> Result<Response<AttachResponse>, Status> {
        let product = Arc::clone(&self.product);
        self.reception.perform(0, async move { product.attach(request).await }).await
    }

    async fn keep_attachments(
        &self,
        request: Request<KeepAttachmentsRequest>,
    ) -> Result<Response<KeepAttachmentsResponse>, Status> {
        let product = Arc::clone(&self.product);
        self.reception.perform(0, async move { product.keep_attachments(request).await }).await
    }

    async fn named_images(
        &self,
        request: Request<NamedImagesRequest>,
    ) -> Result<Response<NamedImagesResponse>, Status> {
        let product = Arc::clone(&self.product);
        self.reception.perform(0, async move { product.named_images(request).await }).await
    }

    async fn report_order(
        &self,
        request: Request<skep_wire::v1::OrderReportRequest>,
    ) -> Result<Response<skep_wire::v1::OrderReportResponse>, Status> {
        let product = Arc::clone(&self.product);
        self.reception.perform(0, async move { product.report_order(request).await }).await
    }

    async fn report(&self, mut request: Request<ReportRequest>) -> Result<Response<ReportResponse>, Status> {
        let (product, world, manager) =
            (Arc::clone(&self.product), self.reception.world()?, self.reception.site);
        let agent = caller(&world, &request)?;
        let work = async move {
            let present = world.sessions.present(manager, agent);
            let is_old = present.is_some_and(|present| request.get_ref().session != present.to_wire());
            if let (Some(Plant::OldSession), Some(present)) = (world.plant, present) {
                request.get_mut().session = present.to_wire();
            }
            let answer = product.report(request).await;
            if answer.is_ok() && is_old {
                world.violate(&format!("{manager} took a report of a{agent} from an old session"));
            }
            answer
        };
        self.reception.perform(AT_ANSWER, work).await
    }
}
