//! Serves the list of images over gRPC.

use std::sync::Arc;

use skep_model::{NodeId, PulledImage};
use skep_wire::{Wire, v1};
use tonic::{Request, Response, Status};

use crate::ca::authorize::Authorizer;
use crate::consensus::status::not_leading;
use crate::dispatcher::Dispatcher;
use crate::images::Report;
use crate::leader::LeaderSlot;

/// Answers nodes while this manager leads.
#[derive(Debug)]
pub(crate) struct ImageDirectoryServer {
    leader: LeaderSlot,
    authorizer: Authorizer,
}

impl ImageDirectoryServer {
    pub(crate) fn new(leader: LeaderSlot, authorizer: Authorizer) -> Self {
        Self { leader, authorizer }
    }

    fn dispatcher(&self) -> Result<Arc<Dispatcher>, Status> {
        self.leader.dispatcher().ok_or_else(not_leading)
    }
}

#[tonic::async_trait]
impl v1::image_directory_server::ImageDirectory for ImageDirectoryServer {
    async fn report(&self, request: Request<v1::HeldImages>) -> Result<Response<v1::ImageDuties>, Status> {
        let peer = self.authorizer.original(&request, 0)?;
        let v1::HeldImages { port, images, unfit, pulled } = request.into_inner();
        let port =
            u16::try_from(port).map_err(|_| Status::invalid_argument(format!("{port} is not a port")))?;
        let report = Report { port, images: Vec::from_wire(images)? };
        let pulled = Vec::<PulledImage>::from_wire(pulled)?;
        let unfit = Vec::<NodeId>::from_wire(unfit)?;
        Ok(Response::new(self.dispatcher()?.images_reported(peer.node, report, &pulled, &unfit).to_wire()))
    }

    async fn find(&self, request: Request<v1::FindImageRequest>) -> Result<Response<v1::FoundImage>, Status> {
        self.authorizer.member(&request)?;
        Ok(Response::new(self.dispatcher()?.find_image(&request.into_inner().image).to_wire()))
    }

    async fn find_pulled(
        &self,
        request: Request<v1::FindImageRequest>,
    ) -> Result<Response<v1::FoundImage>, Status> {
        let peer = self.authorizer.member(&request)?;
        let found = self.dispatcher()?.find_pulled_image(peer.node, &request.into_inner().image);
        Ok(Response::new(found.to_wire()))
    }
}
