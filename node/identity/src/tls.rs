//! TLS 1.3 between nodes. Both sides have a certificate of the same root.

use std::net::IpAddr;
use std::os::fd::AsFd;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use hyper_util::rt::TokioIo;
use rustls::client::Resumption;
use rustls::server::WebPkiClientVerifier;
use rustls::version::TLS13;
use rustls::{ClientConfig, RootCertStore, ServerConfig};
use rustls_pki_types::ServerName;
use skep_model::NodeRole;
use skep_model::protocol::{API_PROTOCOL, SERVER_NAME};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::server::TlsStream;
use tonic::transport::server::Connected;
use tonic::transport::{Channel, Endpoint};

use crate::coalescing::CoalescingStream;
use crate::yielding::YieldingStream;
use crate::{IdentityError, LiveIdentity, NodeIdentity, Peer};

/// How often an idle connection is probed, to notice a peer that is gone.
const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(5);
/// How long to wait for the answer to a probe.
const KEEP_ALIVE_TIMEOUT: Duration = Duration::from_secs(5);
/// Time limit for connecting.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// The protocol name (ALPN) by which a manager says that a connection is for Raft. It carries HTTP/2 like all
/// others.
const RAFT_PROTOCOL: &[u8] = b"skep-raft";

/// The server's TLS settings. Clients may come without a certificate, as joining nodes do, but a certificate
/// of another root is refused.
///
/// # Errors
/// When the identity cannot be used.
pub(crate) fn server_config(identity: &NodeIdentity) -> Result<Arc<ServerConfig>, IdentityError> {
    let unusable = IdentityError::unusable("node certificate");
    let provider = Arc::new(skep_tls::server_provider());
    let verifier =
        WebPkiClientVerifier::builder_with_provider(Arc::new(roots(identity)?), Arc::clone(&provider))
            .allow_unauthenticated()
            .build()
            .map_err(|error| unusable(&error))?;
    let mut config = ServerConfig::builder_with_provider(provider)
        .with_protocol_versions(&[&TLS13])
        .map_err(|error| unusable(&error))?
        .with_client_cert_verifier(verifier)
        .with_single_cert(identity.chain()?, identity.key()?)
        .map_err(|error| unusable(&error))?;
    // With session resumption, a client could continue with an old certificate after its renewal.
    config.send_tls13_tickets = 0;
    config.alpn_protocols = vec![RAFT_PROTOCOL.to_vec(), API_PROTOCOL.to_vec(), b"h2".to_vec()];
    Ok(Arc::new(config))
}

/// The client's TLS settings: it shows the node's certificate and accepts only servers of the same root.
pub(crate) fn client_config(identity: &NodeIdentity) -> Result<Arc<ClientConfig>, IdentityError> {
    let unusable = IdentityError::unusable("node certificate");
    let mut config = ClientConfig::builder_with_provider(Arc::new(skep_tls::crypto_provider()))
        .with_protocol_versions(&[&TLS13])
        .map_err(|error| unusable(&error))?
        .with_root_certificates(roots(identity)?)
        .with_client_auth_cert(identity.chain()?, identity.key()?)
        .map_err(|error| unusable(&error))?;
    config.resumption = Resumption::disabled();
    config.alpn_protocols = vec![b"h2".to_vec()];
    Ok(Arc::new(config))
}

/// A channel to the manager at `address` (`host:port`). It connects at the first call and reconnects after a
/// failure, each time with the node's current certificate.
pub fn client_channel(identity: &LiveIdentity, address: String) -> Channel {
    let identity = identity.clone();
    channel(address, move || identity.client())
}

/// Like [`client_channel`], for calls between managers ([`TlsConnection::is_for_raft`]).
pub fn raft_channel(identity: &LiveIdentity, address: String) -> Channel {
    let identity = identity.clone();
    channel(address, move || {
        let mut config = identity.client();
        Arc::make_mut(&mut config).alpn_protocols.insert(0, RAFT_PROTOCOL.to_vec());
        config
    })
}

/// A channel that calls `config` for its TLS settings each time it connects.
pub(crate) fn channel(
    address: String,
    config: impl Fn() -> Arc<ClientConfig> + Send + Sync + 'static,
) -> Channel {
    connected(endpoint(), address, server_name(), config)
}

/// A channel that accepts only a server with this name.
pub(crate) fn connected(
    endpoint: Endpoint,
    address: String,
    server: ServerName<'static>,
    config: impl Fn() -> Arc<ClientConfig> + Send + Sync + 'static,
) -> Channel {
    let connect = tower::service_fn(move |_| {
        let (connector, address, server) = (TlsConnector::from(config()), address.clone(), server.clone());
        async move {
            let stream = TcpStream::connect(address).await?;
            stream.set_nodelay(true)?;
            let stream = CoalescingStream::new(YieldingStream::new(connector.connect(server, stream).await?));
            Ok::<_, std::io::Error>(TokioIo::new(stream))
        }
    });
    endpoint.connect_with_connector_lazy(connect)
}

/// The timeouts and probes for connections to a manager, whatever transport carries them.
pub fn endpoint() -> Endpoint {
    // HTTP needs some address here, but the connector chooses the real one.
    Endpoint::from_static("http://swarm-manager")
        .connect_timeout(CONNECT_TIMEOUT)
        .http2_keep_alive_interval(KEEP_ALIVE_INTERVAL)
        .keep_alive_timeout(KEEP_ALIVE_TIMEOUT)
        .keep_alive_while_idle(true)
}

pub(crate) fn server_name() -> ServerName<'static> {
    // The name is a valid constant, so this cannot fail. If it did, the handshake would refuse the fallback
    // address.
    ServerName::try_from(SERVER_NAME).unwrap_or(ServerName::IpAddress(std::net::Ipv4Addr::UNSPECIFIED.into()))
}

fn roots(identity: &NodeIdentity) -> Result<RootCertStore, IdentityError> {
    let mut roots = RootCertStore::empty();
    for root in identity.roots()? {
        roots.add(root).map_err(|error| IdentityError::unusable("root certificate")(&error))?;
    }
    Ok(roots)
}

/// Whether a client of the API has opened the connection, and not a node.
pub fn is_for_api(stream: &TlsStream<TcpStream>) -> bool {
    // Docker's client names no protocol.
    stream.get_ref().1.alpn_protocol().is_none_or(|protocol| protocol == API_PROTOCOL)
}

/// Who is at the other end of a connection.
#[derive(Clone, Copy, Debug, Default)]
pub struct TlsPeer {
    /// The peer, according to its certificate. None when it showed no certificate.
    pub peer: Option<Peer>,
    /// The IP address from which it is connected.
    pub address: Option<IpAddr>,
}

/// A connection on the server's side, together with its peer.
#[derive(Debug)]
pub struct TlsConnection {
    stream: CoalescingStream<YieldingStream<TlsStream<TcpStream>>>,
    peer: TlsPeer,
    for_raft: bool,
}

impl TlsConnection {
    /// Wraps a connection after its TLS handshake.
    pub fn new(stream: TlsStream<TcpStream>) -> Self {
        let certificates = stream.get_ref().1.peer_certificates();
        let peer = certificates.and_then(|chain| chain.first()).and_then(|leaf| Peer::of(leaf).ok());
        let address = stream.get_ref().0.peer_addr().ok().map(|address| address.ip());
        let for_raft = stream.get_ref().1.alpn_protocol() == Some(RAFT_PROTOCOL)
            && peer.is_some_and(|peer| peer.role == NodeRole::Manager);
        Self {
            stream: CoalescingStream::new(YieldingStream::new(stream)),
            peer: TlsPeer { peer, address },
            for_raft,
        }
    }

    /// Whether a manager has opened it with [`raft_channel`].
    pub fn is_for_raft(&self) -> bool {
        self.for_raft
    }

    /// Lets the calling runtime watch the socket instead of the one that accepted it. Without a free file
    /// descriptor it stays where it is, which works too.
    #[must_use]
    pub fn served_here(mut self) -> Self {
        let socket = self.stream.get_mut().get_mut().get_mut().0;
        if let Ok(here) =
            socket.as_fd().try_clone_to_owned().and_then(|copy| TcpStream::from_std(copy.into()))
        {
            *socket = here;
        }
        self
    }
}

impl Connected for TlsConnection {
    type ConnectInfo = TlsPeer;

    fn connect_info(&self) -> TlsPeer {
        self.peer
    }
}

impl AsyncRead for TlsConnection {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<std::io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(context, buffer)
    }
}

impl AsyncWrite for TlsConnection {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<std::io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<std::io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<std::io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Authority, join_tokens, new_root};
    use rustls::{HandshakeKind, NamedGroup};
    use skep_model::{ClusterId, NodeId, limits};
    use skep_runtime::Env;
    use tokio_rustls::TlsAcceptor;

    #[test]
    fn a_signed_certificate_says_who_the_node_is() {
        let env = Env::real();
        let root = new_root(env.now()).unwrap();
        let authority = Authority::open(&root).unwrap();
        let (key_pem, request) = NodeIdentity::request().unwrap();
        let who =
            crate::Subject { cluster: ClusterId::new(5), node: NodeId::new(6), role: NodeRole::Manager };
        let certificate_pem =
            authority.sign(&request, who, env.now(), limits::NODE_CERTIFICATE_VALIDITY).unwrap();
        let identity = NodeIdentity { certificate_pem, key_pem, root_pem: root.certificate_pem.clone() };
        let peer = identity.peer().unwrap();
        assert_eq!((peer.cluster, peer.node, peer.role), (who.cluster, who.node, who.role));
        assert!(peer.not_after > env.now());
        server_config(&identity).unwrap();
        let tokens = join_tokens(&root.certificate_pem, 1, 2).unwrap();
        assert_eq!(tokens.worker.len(), "SWMTKN-1-".len() + 50 + 1 + 25);
        assert!(authority.sign(b"nonsense", who, env.now(), Duration::from_secs(60)).is_err());
    }

    #[tokio::test]
    async fn nodes_agree_on_the_fast_curve_in_one_round_trip() {
        let env = Env::real();
        let root = new_root(env.now()).unwrap();
        let (key_pem, request) = NodeIdentity::request().unwrap();
        let who =
            crate::Subject { cluster: ClusterId::new(5), node: NodeId::new(6), role: NodeRole::Manager };
        let authority = Authority::open(&root).unwrap();
        let certificate_pem =
            authority.sign(&request, who, env.now(), limits::NODE_CERTIFICATE_VALIDITY).unwrap();
        let identity = NodeIdentity { certificate_pem, key_pem, root_pem: root.certificate_pem };

        let (one, other) = tokio::io::duplex(1 << 16);
        let (accepted, connected) = tokio::join!(
            TlsAcceptor::from(server_config(&identity).unwrap()).accept(one),
            TlsConnector::from(client_config(&identity).unwrap())
                .connect(SERVER_NAME.try_into().unwrap(), other)
        );
        let (_server, client) = (accepted.unwrap(), connected.unwrap());
        let connection = client.get_ref().1;
        assert_eq!(connection.negotiated_key_exchange_group().unwrap().name(), NamedGroup::X25519);
        assert_eq!(connection.handshake_kind(), Some(HandshakeKind::Full));
    }
}
