//! Serves the dispatcher over gRPC: checks the caller and converts messages.

use futures::StreamExt;
use futures::stream::BoxStream;
use skep_model::{AttachmentRequest, NodeDescription, NodeReport, NodeRole, SessionId, Timestamp};
use skep_wire::{SessionUpdate, Wire, v1, with_leader};
use tonic::{Request, Response, Status};

use crate::ca::authorize::{Authorizer, caller_address};
use crate::consensus::quorum::Quorum;
use crate::consensus::status::not_leading;
use crate::dispatcher::{Arrival, Dispatcher};
use crate::leader::LeaderSlot;
use crate::peer_versions::admit;

/// Serves agents while this manager leads.
#[derive(Debug)]
pub(crate) struct DispatcherServer {
    leader: LeaderSlot,
    authorizer: Authorizer,
    quorum: Quorum,
}

impl DispatcherServer {
    /// Creates a server that uses the leader's current dispatcher.
    pub(crate) fn new(leader: LeaderSlot, authorizer: Authorizer, quorum: Quorum) -> Self {
        Self { leader, authorizer, quorum }
    }

    /// The dispatcher, while this manager leads. Otherwise the caller is told who does.
    fn dispatcher(&self) -> Result<std::sync::Arc<Dispatcher>, Status> {
        self.leader.dispatcher().ok_or_else(|| {
            let leadership = self.quorum.leadership();
            match leadership.leader.filter(|_| !leadership.is_self) {
                Some(leader) => with_leader(not_leading(), &leader.address),
                None => not_leading(),
            }
        })
    }
}

#[tonic::async_trait]
impl v1::dispatcher_server::Dispatcher for DispatcherServer {
    type SessionStream = BoxStream<'static, Result<v1::SessionMessage, Status>>;

    async fn session(
        &self,
        request: Request<v1::SessionRequest>,
    ) -> Result<Response<Self::SessionStream>, Status> {
        let peer = self.authorizer.member(&request)?;
        let address = caller_address(&request);
        let v1::SessionRequest { description, clock, leaving, running_tasks, .. } = request.into_inner();
        let description = NodeDescription::from_wire(description.unwrap_or_default())?;
        admit(&description)?;
        let clock = Timestamp::from_wire(clock)?;
        let running_tasks = Wire::from_wire(running_tasks)?;
        let arrival = Arrival { address, description, clock, leaving, running_tasks };
        // During an election, agents wait here. Otherwise they would be sent to the dead leader and come back,
        // each time with a new handshake, when the managers can least afford it.
        tokio::select! {
            biased;
            () = self.leader.until_leading() => {}
            () = self.quorum.until_led() => {}
        }
        let updates = self.dispatcher()?.session(peer.node, arrival).await?;
        let messages = updates.map(SessionUpdate::into_packed);
        Ok(Response::new(messages.flat_map(futures::stream::iter).map(Ok).boxed()))
    }

    async fn clock(&self, request: Request<v1::ClockRequest>) -> Result<Response<v1::ClockResponse>, Status> {
        let peer = self.authorizer.member(&request)?;
        let v1::ClockRequest { session, clock } = request.into_inner();
        self.dispatcher()?.clock(peer.node, Wire::from_wire(session)?, Wire::from_wire(clock)?).await?;
        Ok(Response::new(v1::ClockResponse {}))
    }

    async fn ranges(
        &self,
        request: Request<v1::RangesRequest>,
    ) -> Result<Response<v1::RangesResponse>, Status> {
        let peer = self.authorizer.member(&request)?;
        let v1::RangesRequest { session, ranges } = request.into_inner();
        let ranges = Wire::from_wire(ranges.unwrap_or_default())?;
        self.dispatcher()?.ranges(peer.node, Wire::from_wire(session)?, ranges)?;
        Ok(Response::new(v1::RangesResponse {}))
    }

    async fn heartbeat(
        &self,
        request: Request<v1::HeartbeatRequest>,
    ) -> Result<Response<v1::HeartbeatResponse>, Status> {
        let peer = self.authorizer.member(&request)?;
        let request = request.into_inner();
        let session = SessionId::from_wire(request.session)?;
        let period = self.dispatcher()?.heartbeat(peer.node, session, request.endpoints_version)?;
        Ok(Response::new(v1::HeartbeatResponse { period: Some(period.to_wire()) }))
    }

    async fn restarting(
        &self,
        request: Request<v1::RestartingRequest>,
    ) -> Result<Response<v1::RestartingResponse>, Status> {
        let peer = self.authorizer.original(&request, request.get_ref().host_id)?;
        self.dispatcher()?.restarting(peer.node).await?;
        Ok(Response::new(v1::RestartingResponse {}))
    }

    async fn report(
        &self,
        request: Request<v1::ReportRequest>,
    ) -> Result<Response<v1::ReportResponse>, Status> {
        let peer = self.authorizer.member(&request)?;
        let request = request.into_inner();
        let session = SessionId::from_wire(request.session)?;
        let reports = Vec::from_wire(request.reports)?;
        let dispatcher = self.dispatcher()?;
        dispatcher.report(peer.node, session, request.endpoints_version, reports).await?;
        Ok(Response::new(v1::ReportResponse {}))
    }

    async fn diagnose(
        &self,
        request: Request<v1::DiagnoseRequest>,
    ) -> Result<Response<v1::DiagnoseResponse>, Status> {
        let peer = self.authorizer.member(&request)?;
        let request = request.into_inner();
        let session = SessionId::from_wire(request.session)?;
        let report = NodeReport::from_wire(request.report.unwrap_or_default())?;
        let said = (request.checkup, report);
        self.dispatcher()?.diagnosed(peer.node, session, said, peer.not_after)?;
        Ok(Response::new(v1::DiagnoseResponse {}))
    }

    async fn doctor(
        &self,
        request: Request<v1::DoctorRequest>,
    ) -> Result<Response<v1::DoctorResponse>, Status> {
        let peer = self.authorizer.member(&request)?;
        let v1::DoctorRequest { repair, recall, overlaps, routine } = request.into_inner();
        if repair && peer.role != NodeRole::Manager {
            return Err(Status::permission_denied(
                "only a manager may start a repair: run this command on a manager",
            ));
        }
        let dispatcher = self.dispatcher()?;
        let diagnosis = match (recall, overlaps) {
            (true, _) if routine => dispatcher.routine_findings().await,
            (true, true) => dispatcher.overlaps(),
            (true, false) => dispatcher.recall(),
            (false, _) => dispatcher.doctor(repair).await,
        };
        Ok(Response::new(v1::DoctorResponse { diagnosis: Some(diagnosis.to_wire()) }))
    }

    async fn attach(
        &self,
        request: Request<v1::AttachRequest>,
    ) -> Result<Response<v1::AttachResponse>, Status> {
        let peer = self.authorizer.member(&request)?;
        let v1::AttachRequest { container, name, places } = request.into_inner();
        let networks = Vec::from_wire(places)?;
        let request = AttachmentRequest { container, name, networks };
        let (attachment, networks) = self.dispatcher()?.attach(peer.node, &request).await?;
        let addresses = attachment.places.iter().filter_map(|place| Some((place.network, place.address?)));
        Ok(Response::new(v1::AttachResponse {
            attachment: attachment.id.to_wire(),
            networks: networks.to_wire(),
            addresses: addresses.collect::<Vec<_>>().to_wire(),
        }))
    }

    async fn keep_attachments(
        &self,
        request: Request<v1::KeepAttachmentsRequest>,
    ) -> Result<Response<v1::KeepAttachmentsResponse>, Status> {
        let peer = self.authorizer.original(&request, request.get_ref().host_id)?;
        let kept: Vec<_> = Wire::from_wire(request.into_inner().attachments)?;
        let kept = kept.into_iter().collect();
        let kept = self.dispatcher()?.keep_attachments(peer.node, &kept).await;
        let unknown = kept?.to_wire();
        Ok(Response::new(v1::KeepAttachmentsResponse { unknown }))
    }

    async fn report_order(
        &self,
        request: Request<v1::OrderReportRequest>,
    ) -> Result<Response<v1::OrderReportResponse>, Status> {
        let peer = self.authorizer.member(&request)?;
        let v1::OrderReportRequest { group, order, report } = request.into_inner();
        let (group, report) = (Wire::from_wire(group)?, Wire::from_wire(report.unwrap_or_default())?);
        self.dispatcher()?.order_reported(peer.node, group, order, report).await?;
        Ok(Response::new(v1::OrderReportResponse {}))
    }

    async fn named_images(
        &self,
        request: Request<v1::NamedImagesRequest>,
    ) -> Result<Response<v1::NamedImagesResponse>, Status> {
        let (peer, dispatcher) = (self.authorizer.member(&request)?, self.dispatcher()?);
        let (images, volumes) = (dispatcher.named_images(), dispatcher.named_volumes(peer.node));
        let spare_images = dispatcher.spare_images(peer.node);
        let data_images = dispatcher.data_images();
        let data_volumes = dispatcher.data_volumes(peer.node);
        Ok(Response::new(v1::NamedImagesResponse {
            images,
            volumes,
            spare_images,
            data_images,
            data_volumes,
        }))
    }
}
