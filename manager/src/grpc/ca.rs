//! Serves the certificate authority over gRPC: checks the caller and converts messages.

use skep_model::{Availability, NodeCertificate, NodeDescription, NodeId};
use skep_wire::{Wire, v1};
use tonic::{Request, Response, Status};

use crate::ca::Ca;
use crate::ca::CaError;
use crate::ca::Joiner;
use crate::ca::Renewal;
use crate::ca::authorize::{Authorizer, caller_address};
use crate::peer_versions::admit;

/// Serves joining nodes and members.
#[derive(Debug)]
pub(crate) struct CaServer {
    ca: Ca,
    authorizer: Authorizer,
}

impl CaServer {
    pub(crate) fn new(ca: Ca, authorizer: Authorizer) -> Self {
        Self { ca, authorizer }
    }
}

#[tonic::async_trait]
impl v1::ca_server::Ca for CaServer {
    async fn root(&self, request: Request<v1::RootRequest>) -> Result<Response<v1::RootResponse>, Status> {
        let root_pem = self.ca.root_pem()?;
        let managers = self.ca.advertised(&request.into_inner().token);
        Ok(Response::new(v1::RootResponse { root_pem, managers }))
    }

    async fn join(&self, request: Request<v1::JoinRequest>) -> Result<Response<v1::JoinResponse>, Status> {
        let (source, request) = (caller_address(&request), request.into_inner());
        let joiner = Joiner {
            token: request.token,
            request: request.request,
            description: NodeDescription::from_wire(request.description.unwrap_or_default())?,
            availability: Availability::from_wire(request.availability)?,
            address: request.address,
        };
        admit(&joiner.description)?;
        let joined = self.ca.join(joiner.clone(), &source, request.format).await;
        if matches!(joined, Err(CaError::Token)) {
            self.ca.note_refusal(&joiner, &source).await;
        }
        let (cluster, node, certified) = joined?;
        Ok(Response::new(v1::JoinResponse {
            cluster: cluster.to_wire(),
            node: node.to_wire(),
            certified: Some(certified.to_wire()),
        }))
    }

    async fn renew(&self, request: Request<v1::RenewRequest>) -> Result<Response<v1::RenewResponse>, Status> {
        let peer = self.authorizer.member(&request)?;
        let request = request.into_inner();
        let renewal = renewal(request.address, request.lost_raft_id, request.format);
        let renewed = self.ca.renew(peer.node, &request.request, &renewal).await;
        Ok(Response::new(v1::RenewResponse { certified: Some(renewed?.to_wire()) }))
    }

    async fn r#return(
        &self,
        request: Request<v1::ReturnRequest>,
    ) -> Result<Response<v1::RenewResponse>, Status> {
        let request = request.into_inner();
        let node = NodeId::from_wire(request.node)?;
        let renewal = renewal(request.address, request.lost_raft_id, request.format);
        let renewed = self.ca.renew(node, &request.request, &renewal).await;
        Ok(Response::new(v1::RenewResponse { certified: Some(renewed?.to_wire()) }))
    }

    async fn report_certificate(
        &self,
        request: Request<v1::ReportCertificateRequest>,
    ) -> Result<Response<v1::ReportCertificateResponse>, Status> {
        let peer = self.authorizer.member(&request)?;
        let certificate = request.into_inner().certificate.unwrap_or_default();
        let certificate = NodeCertificate::from_wire(certificate)?;
        self.ca.report(peer.node, certificate).await?;
        Ok(Response::new(v1::ReportCertificateResponse {}))
    }

    async fn leave(&self, request: Request<v1::LeaveRequest>) -> Result<Response<v1::LeaveResponse>, Status> {
        let peer = self.authorizer.original(&request, request.get_ref().host_id)?;
        self.ca.leave(peer.node).await?;
        Ok(Response::new(v1::LeaveResponse {}))
    }
}

fn renewal(address: String, lost_raft_id: u64, format: u32) -> Renewal {
    Renewal { address, lost_raft_id: Some(lost_raft_id).filter(|id| *id != 0), format }
}
