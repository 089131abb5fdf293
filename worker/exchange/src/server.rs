//! Answers other nodes that want images.

use std::sync::Arc;

use futures::stream::{self, BoxStream, StreamExt};
use skep_identity::TlsPeer;
use skep_model::{ClusterId, FoundImage, ImageHolder, NodeId, Timestamp};
use skep_runtime::Env;
use skep_wire::v1::image_exchange_server::ImageExchange;
use skep_wire::{Wire, v1};
use tokio::sync::Semaphore;
use tonic::{Request, Response, Status};

use crate::ExchangeError;
use crate::fetch::{FetchProgress, Fetcher, ImageSource};
use crate::local_layers::LocalLayers;
use crate::piece_list::PieceList;
use crate::piece_set::PieceSet;
use crate::tracker;

/// Size of the messages in which a piece is sent.
const PART_BYTES: usize = 256 << 10;
/// The most pieces that a node gets at the same time.
const WANTED_MAX: usize = 16;

/// The calls of other nodes.
#[derive(Debug)]
pub(crate) struct ExchangeServer {
    pub(crate) env: Env,
    pub(crate) local_layers: Arc<LocalLayers>,
    pub(crate) fetcher: Arc<Fetcher>,
    /// One permit for each piece that may be sent at the same time.
    pub(crate) uploads: Arc<Semaphore>,
}

/// Refuses callers without a valid certificate of this swarm.
pub(crate) fn authorize(
    request: Request<()>,
    cluster: ClusterId,
    now: Timestamp,
) -> Result<Request<()>, Status> {
    let peer = request.extensions().get::<TlsPeer>().and_then(|connection| connection.peer);
    match peer {
        Some(peer) if peer.cluster == cluster && peer.not_after > now => Ok(request),
        _ => Err(Status::unauthenticated("this call needs the certificate of a member of the swarm")),
    }
}

/// The caller, with the address at which it sends pieces itself.
fn caller<T>(request: &Request<T>, port: u32) -> Option<ImageHolder> {
    let connection = request.extensions().get::<TlsPeer>()?;
    let port = u16::try_from(port).ok()?;
    let address = std::net::SocketAddr::new(connection.address?, port).to_string();
    Some(ImageHolder { node: connection.peer?.node, address })
}

impl ExchangeServer {
    fn start_copy(
        &self,
        request: v1::KeepImageRequest,
        source: ImageSource,
    ) -> Result<Response<v1::KeepImageResponse>, Status> {
        let v1::KeepImageRequest { image, name, holders } = request;
        let found = FoundImage { id: image, holders: Vec::from_wire(holders)?, ..FoundImage::default() };
        let fetcher = Arc::clone(&self.fetcher);
        let keeping = async move {
            match fetcher.fetch(&found, source, name.parse().ok().as_ref(), &FetchProgress::default()).await {
                Ok(_) => tracing::info!(name, "this node keeps a copy of a service's image"),
                Err(error) => tracing::warn!(name, %error, "this node could not get a copy of an image"),
            }
        };
        self.env.spawn("image copy", keeping).detach();
        Ok(Response::new(v1::KeepImageResponse {}))
    }

    async fn list(&self, layer: &str) -> Result<Arc<PieceList>, Status> {
        let list = self.local_layers.list(layer).await.map_err(internal)?;
        list.ok_or_else(|| Status::not_found("this node does not have the layer any more"))
    }
}

#[tonic::async_trait]
impl ImageExchange for ExchangeServer {
    type PieceStream = BoxStream<'static, Result<v1::PiecePart, Status>>;

    async fn describe(
        &self,
        request: Request<v1::DescribeImageRequest>,
    ) -> Result<Response<v1::DescribedImage>, Status> {
        let v1::DescribeImageRequest { image, manifest } = request.into_inner();
        let images = self.local_layers.images().clone();
        let read = move || (images.send(&image), images.proof(&manifest, &image).unwrap_or_default());
        let (sending, manifests) = skep_runtime::spawn_blocking(read).await.map_err(internal)?;
        let sending = sending.map_err(|error| match error {
            skep_image::Error::NotFound(_) => Status::not_found("this node does not have the image any more"),
            error => internal(error),
        })?;
        if !sending.is_original() {
            return Err(Status::failed_precondition(
                "the image was stored in a way that does not allow exact copies: build or load it again on that node",
            ));
        }
        let layer = |layer: &skep_image::SentLayer| v1::ImageLayer {
            digest: layer.diff_id.clone(),
            size: layer.size,
        };
        let layers = sending.layers().iter().map(layer).collect();
        Ok(Response::new(v1::DescribedImage { config: sending.config().to_vec(), layers, manifests }))
    }

    async fn list(&self, request: Request<v1::LayerRequest>) -> Result<Response<v1::LayerPieces>, Status> {
        Ok(Response::new(Self::list(self, &request.into_inner().layer).await?.to_wire()))
    }

    async fn next(
        &self,
        request: Request<v1::NextPiecesRequest>,
    ) -> Result<Response<v1::NextPieces>, Status> {
        let from = caller(&request, request.get_ref().port).ok_or_else(|| {
            Status::invalid_argument("the call does not say on which port the node sends pieces")
        })?;
        let v1::NextPiecesRequest { layer, have, pending, holders, lost, wanted, .. } = request.into_inner();
        let pieces = Self::list(self, &layer).await?.count();
        let asked = tracker::Request {
            from,
            have: PieceSet::from_bytes(pieces, &have),
            pending: pending.into_iter().filter_map(|index| usize::try_from(index).ok()).collect(),
            lost: Vec::<NodeId>::from_wire(lost)?,
            wanted: usize::try_from(wanted).unwrap_or_default().min(WANTED_MAX),
        };
        let holders = Vec::from_wire(holders)?;
        let sources = self.local_layers.next((&layer, pieces), &asked, holders, self.env.uptime());
        let source = |(index, from): tracker::Source| {
            Some(v1::PieceSource { index: u32::try_from(index).ok()?, from: from.map(|from| from.to_wire()) })
        };
        Ok(Response::new(v1::NextPieces { pieces: sources.into_iter().filter_map(source).collect() }))
    }

    async fn piece(&self, request: Request<v1::PieceRequest>) -> Result<Response<Self::PieceStream>, Status> {
        let v1::PieceRequest { layer, index } = request.into_inner();
        let turn = Arc::clone(&self.uploads).acquire_owned().await.map_err(internal)?;
        let piece = self.local_layers.piece(&layer, usize::try_from(index).unwrap_or(usize::MAX)).await;
        let bytes = piece.map_err(internal)?;
        let bytes = bytes.ok_or_else(|| Status::not_found("this node does not have the piece"))?;
        let parts = stream::unfold((bytes, 0, turn), |(bytes, at, turn)| async move {
            let part = bytes.get(at..)?.chunks(PART_BYTES).next()?.to_vec();
            let next = at + part.len();
            Some((Ok(v1::PiecePart { bytes: part }), (bytes, next, turn)))
        });
        Ok(Response::new(parts.boxed()))
    }

    async fn keep(
        &self,
        request: Request<v1::KeepImageRequest>,
    ) -> Result<Response<v1::KeepImageResponse>, Status> {
        self.start_copy(request.into_inner(), ImageSource::Node)
    }

    async fn keep_pulled(
        &self,
        request: Request<v1::KeepImageRequest>,
    ) -> Result<Response<v1::KeepImageResponse>, Status> {
        self.start_copy(request.into_inner(), ImageSource::Registry)
    }
}

fn internal(error: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> Status {
    Status::internal(error.into().to_string())
}

impl From<ExchangeError> for Status {
    fn from(error: ExchangeError) -> Self {
        internal(error)
    }
}
