//! Serves the manager's port: gRPC over TLS for members. Connections of the API's clients are passed on.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use skep_access::Binding;
use skep_identity::{LiveIdentity, TlsConnection, is_for_api};
use skep_runtime::{Env, Latest, Shutdown};
use skep_wire::v1::ca_server::CaServer as CaService;
use skep_wire::v1::dispatcher_server::{Dispatcher, DispatcherServer as DispatcherService};
use skep_wire::v1::image_directory_server::ImageDirectoryServer as ImageDirectoryService;
use skep_wire::v1::proxies_server::ProxiesServer as ProxiesService;
use skep_wire::v1::raft_server::{Raft, RaftServer as RaftService};
use skep_wire::v1::relay_server::RelayServer as RelayService;
use skep_wire::v1::volume_access_server::VolumeAccessServer as AccessService;
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::runtime::Handle;
use tokio::sync::mpsc;
use tokio_rustls::TlsAcceptor;
use tokio_stream::wrappers::ReceiverStream;
use tokio_stream::{Stream, StreamExt};
use tonic::Request;
use tonic::service::interceptor::InterceptedService;
use tonic::service::{Interceptor, Routes};
use tonic::transport::Server;

use crate::ca::authorize::Authorizer;
use crate::consensus::transport::MESSAGE_BYTES_MAX;
use crate::grpc::api_clients::{ApiClient, ApiClients, Throttle};
use crate::grpc::backups::AccessServer;
use crate::grpc::ca::CaServer;
use crate::grpc::connection::Connection;
use crate::grpc::dispatcher::DispatcherServer;
use crate::grpc::images::ImageDirectoryServer;
use crate::grpc::raft::RaftServer;
use crate::grpc::relay::RelayServer;
use crate::grpc::routes::ProxiesServer;

/// Time limit for a TLS handshake.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum number of connections that have completed their handshake and wait to be served.
/// Further ones are closed: their peers would have given up before it was their turn.
const CONNECTIONS_QUEUED: usize = 1024;
/// Maximum size of a message from anyone, in bytes. It has to hold a certificate request and a node's
/// description. Members may send more.
const JOINER_BYTES_MAX: usize = 256 << 10;
/// Delay after a failed accept, for example because the process has too many open files.
const ACCEPT_RETRY: Duration = Duration::from_millis(100);
/// Maximum number of connections that wait to be accepted. All agents come at once to a new leader, and one that
/// is dropped tries again only after a second.
const BACKLOG: u32 = 4096;

/// The services on the port.
pub(crate) struct Services {
    pub(crate) dispatcher: DispatcherServer,
    pub(crate) raft: RaftServer,
    /// Serves the connections of other managers, so that their messages do not wait behind those of agents.
    pub(crate) raft_runtime: Handle,
    pub(crate) ca: CaServer,
    pub(crate) relay: RelayServer,
    pub(crate) images: ImageDirectoryServer,
    pub(crate) proxies: ProxiesServer,
    pub(crate) access: AccessServer,
    pub(crate) clients: Latest<Option<ApiClients>>,
}

/// Where connections go after their handshake.
#[derive(Clone)]
struct ConnectionQueues {
    usual: mpsc::Sender<TlsConnection>,
    raft: mpsc::Sender<TlsConnection>,
    clients: Latest<Option<ApiClients>>,
    throttle: Throttle,
}

/// Opens the port.
pub(crate) fn listen(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}

/// Serves the port until `shutdown`, which also closes the connections.
pub(crate) async fn serve(
    env: Env,
    listener: TcpListener,
    identity: LiveIdentity,
    services: Services,
    authorizer: Authorizer,
    shutdown: Shutdown,
) -> Result<(), tonic::transport::Error> {
    let (usual, connections) = mpsc::channel(CONNECTIONS_QUEUED);
    let (raft, raft_connections) = mpsc::channel(CONNECTIONS_QUEUED);
    let ready = ConnectionQueues { usual, raft, clients: services.clients, throttle: Throttle::default() };
    let _accepting = env.spawn("accept", accept(env.clone(), listener, identity, ready));
    // Check the caller before reading a message, because messages on these services may be large.
    let of_versions = authorizer.clone();
    let members = move |request: Request<()>| authorizer.certified(&request).map(|_| request);
    let admitted = move |request: Request<()>| of_versions.admitted(&request).map(|()| request);
    let relay = InterceptedService::new(RelayService::new(services.relay), admitted.clone());
    let images = ImageDirectoryService::new(services.images).max_decoding_message_size(MESSAGE_BYTES_MAX);
    let images = InterceptedService::new(images, admitted.clone());
    let proxies = ProxiesService::new(services.proxies).max_decoding_message_size(MESSAGE_BYTES_MAX);
    let proxies = InterceptedService::new(proxies, admitted.clone());
    let access = InterceptedService::new(AccessService::new(services.access), admitted);
    let routes = routes(services.dispatcher, services.raft, members)
        .add_service(CaService::new(services.ca).max_decoding_message_size(JOINER_BYTES_MAX))
        .add_service(relay)
        .add_service(images)
        .add_service(proxies)
        .add_service(access);
    let raft = {
        let _there = services.raft_runtime.enter();
        let moved = ReceiverStream::new(raft_connections).map(TlsConnection::served_here);
        env.spawn("other managers", serve_all(routes.clone(), moved, shutdown.clone()))
    };
    serve_all(routes, ReceiverStream::new(connections), shutdown).await?;
    raft.join().await.unwrap_or(Ok(()))
}

async fn serve_all(
    routes: Routes,
    connections: impl Stream<Item = TlsConnection>,
    shutdown: Shutdown,
) -> Result<(), tonic::transport::Error> {
    let connections =
        connections.map(|connection| Ok::<_, io::Error>(Connection::new(connection, &shutdown)));
    let server = Server::builder().tcp_nodelay(true).add_routes(routes);
    tokio::select! {
        biased;
        () = shutdown.cancelled() => Ok(()),
        served = server.serve_with_incoming(connections) => served,
    }
}

/// The routes for calls from agents and managers, whatever the connection. `members` refuses other callers.
pub(crate) fn routes(
    dispatcher: impl Dispatcher,
    raft: impl Raft,
    members: impl Interceptor + Clone + Send + Sync + 'static,
) -> Routes {
    let dispatcher = DispatcherService::new(dispatcher).max_decoding_message_size(MESSAGE_BYTES_MAX);
    let raft = RaftService::new(raft)
        .max_decoding_message_size(MESSAGE_BYTES_MAX)
        .max_encoding_message_size(MESSAGE_BYTES_MAX);
    Routes::new(InterceptedService::new(dispatcher, members.clone()))
        .add_service(InterceptedService::new(raft, members))
}

/// Accepts connections. Each handshake runs in a task of its own, so that a slow peer delays nobody.
async fn accept(env: Env, listener: TcpListener, identity: LiveIdentity, ready: ConnectionQueues) {
    loop {
        match listener.accept().await {
            Ok((_, address)) if !ready.throttle.admits(address.ip().to_canonical(), env.uptime()) => {}
            Ok((stream, address)) => {
                // Use the node's current certificate, which may have been renewed.
                let acceptor = TlsAcceptor::from(identity.server());
                let (ready, limit) = (ready.clone(), env.clone());
                let greet = async move { greet(&limit, stream, address, acceptor, ready).await };
                env.spawn("handshake", greet).detach();
            }
            Err(error) => {
                tracing::warn!(%error, "a connection could not be accepted");
                env.sleep(ACCEPT_RETRY).await;
            }
        }
    }
}

async fn greet(
    env: &Env,
    stream: TcpStream,
    address: SocketAddr,
    acceptor: TlsAcceptor,
    ready: ConnectionQueues,
) {
    if let Err(error) = stream.set_nodelay(true) {
        tracing::debug!(%address, %error, "nodelay");
    }
    match env.timeout(HANDSHAKE_TIMEOUT, acceptor.accept(stream)).await {
        Ok(Ok(stream)) if is_for_api(&stream) => {
            if let Some((clients, binding)) = ready.clients.get().zip(Binding::of(stream.get_ref().1)) {
                let address = address.ip().to_canonical();
                drop(clients.try_send(ApiClient { stream, address, binding, throttle: ready.throttle }));
            }
        }
        Ok(Ok(stream)) => {
            let connection = TlsConnection::new(stream);
            let queue = if connection.is_for_raft() { ready.raft } else { ready.usual };
            // An error here means that the server has stopped, or is far behind.
            drop(queue.try_send(connection));
        }
        // The peer only checked whether the port is open.
        Ok(Err(error)) if error.kind() == io::ErrorKind::UnexpectedEof => {
            tracing::debug!(%address, "a peer went away");
        }
        Ok(Err(error)) => tracing::info!(%address, %error, "a peer was refused"),
        Err(late) => tracing::info!(%address, %late, "a peer did not finish its handshake"),
    }
}
