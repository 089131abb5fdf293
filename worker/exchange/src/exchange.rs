//! Starts and stops the exchange of images on a node.

use std::io;
use std::net::IpAddr;
use std::path::PathBuf;
use std::sync::Arc;

use skep_identity::LiveIdentity;
use skep_image::{ImageId, ImageStore};
use skep_model::{ClusterId, FoundImage, ImageCopy, ImageReference};
use skep_runtime::{Env, Task};
use skep_wire::v1::image_exchange_server::ImageExchangeServer;
use tokio::sync::{Semaphore, mpsc};
use tokio_stream::wrappers::ReceiverStream;
use tonic::service::Routes;
use tonic::service::interceptor::InterceptedService;
use tonic::transport::Server;

use crate::error::PeerError;
use crate::fetch::{FetchProgress, Fetcher, ImageSource};
use crate::local_layers::LocalLayers;
use crate::peers::Peers;
use crate::server::{ExchangeServer, authorize};
use crate::{ExchangeError, port};

/// Maximum number of connections that have completed their handshake and wait to be served.
const CONNECTIONS_QUEUED: usize = 16;
/// How often a silent connection is checked, so that the calls of a node that is gone end.
const KEEP_ALIVE: std::time::Duration = std::time::Duration::from_secs(10);
/// How many bytes may be under way in one stream to this node.
const WINDOW_BYTES: u32 = 4 << 20;

/// What a node needs to exchange images.
#[derive(Debug)]
pub struct ExchangeOptions {
    /// Spawns tasks and gives the time.
    pub env: Env,
    /// The swarm. Nodes of others are refused.
    pub cluster: ClusterId,
    /// The node's certificate, including later renewals.
    pub identity: LiveIdentity,
    /// The node's images.
    pub images: ImageStore,
    /// The address on which it listens.
    pub listen: IpAddr,
    /// The directory for unfinished layers, used by nobody else.
    pub dir: PathBuf,
    /// One permit for each piece that may be fetched at the same time.
    pub downloads: Arc<Semaphore>,
    /// The same for sending.
    pub uploads: Arc<Semaphore>,
    /// Other services on the same port. They check their callers themselves.
    pub others: Routes,
}

/// Sends this node's images to others, and gets theirs. Dropping it closes the port.
#[derive(Debug)]
pub struct Exchange {
    fetcher: Arc<Fetcher>,
    _accepting: Task<()>,
    _serving: Task<()>,
}

impl Exchange {
    /// Opens the port for other nodes.
    ///
    /// # Errors
    /// If there is no port on this address.
    pub fn start(options: ExchangeOptions) -> io::Result<Self> {
        let ExchangeOptions { env, cluster, identity, images, listen, dir, downloads, uploads, others } =
            options;
        let (listener, port) = port::open(listen)?;
        let local_layers = Arc::new(LocalLayers::new(images, dir));
        let fetcher = Arc::new(Fetcher {
            env: env.clone(),
            identity: identity.clone(),
            local_layers: Arc::clone(&local_layers),
            port,
            downloads,
            turns: Default::default(),
        });
        let server =
            ExchangeServer { env: env.clone(), local_layers, fetcher: Arc::clone(&fetcher), uploads };
        let clock = env.clone();
        let members = move |request| authorize(request, cluster, clock.now());
        let service = InterceptedService::new(ImageExchangeServer::new(server), members);
        let (ready, connections) = mpsc::channel(CONNECTIONS_QUEUED);
        let server = Server::builder().http2_keepalive_interval(Some(KEEP_ALIVE));
        let serving = server
            .initial_stream_window_size(WINDOW_BYTES)
            .initial_connection_window_size(2 * WINDOW_BYTES)
            .add_routes(others.add_service(service))
            .serve_with_incoming(ReceiverStream::new(connections));
        let serving = async move {
            if let Err(error) = serving.await {
                tracing::error!(%error, "this node does not send images to other nodes any more");
            }
        };
        let accepting = port::accept(env.clone(), listener, identity, ready);
        Ok(Self {
            fetcher,
            _accepting: env.spawn("accept", accepting),
            _serving: env.spawn("image exchange", serving),
        })
    }

    /// The port for other nodes.
    pub fn port(&self) -> u16 {
        self.fetcher.port
    }

    /// Gets an image, unless the node has it. What arrived before a failure or a restart is not fetched again.
    /// `name` is the one under which services use it.
    ///
    /// # Errors
    /// If no node sends the image, or it cannot be stored.
    pub async fn fetch(
        &self,
        image: &FoundImage,
        source: ImageSource,
        name: Option<&ImageReference>,
        progress: &FetchProgress,
    ) -> Result<ImageId, ExchangeError> {
        self.fetcher.fetch(image, source, name, progress).await
    }

    /// Asks another node to get a copy of an image.
    ///
    /// # Errors
    /// If the node does not answer.
    pub async fn give(&self, copy: &ImageCopy, source: ImageSource) -> Result<(), PeerError> {
        Peers::new(self.fetcher.env.clone(), self.fetcher.identity.clone()).keep(copy, source).await
    }
}
