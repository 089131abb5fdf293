//! TCP ports on which the daemon serves its API to clients on other hosts.
//!
//! A client must show a certificate of the operator's CA. It then has all rights, under the certificate's common name.

use std::fs;
use std::net::{SocketAddr, TcpListener as StdListener, ToSocketAddrs};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use rustls::crypto::CryptoProvider;
use rustls::server::{Acceptor, WebPkiClientVerifier};
use rustls::{RootCertStore, ServerConfig};
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, PrivateKeyDer};
use skep_api::RemoteClient;
use skep_node_base::config::options::{DaemonOptions, TlsFiles};
use skep_node_base::error::DaemonError;
use skep_runtime::{Env, Task};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc::Sender;
use tokio_rustls::LazyConfigAcceptor;
use tokio_rustls::server::TlsStream;

/// How long a client may take for the TLS handshake.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
/// Pause after a connection could not be accepted, for example because there are too many open files.
const PAUSE: Duration = Duration::from_millis(100);

/// Whether this address is a TCP port.
pub(crate) fn is_port(host: &str) -> bool {
    host.starts_with("tcp://")
}

/// Serves the API on all `tcp://` addresses of the options, as long as the result is kept.
///
/// # Errors
/// If a port cannot be listened on, or the certificates cannot be used.
pub(crate) fn serve(
    options: &DaemonOptions,
    env: &Env,
    clients: &Sender<RemoteClient>,
) -> Result<Vec<Task<()>>, DaemonError> {
    let ports: Vec<&String> = options.hosts.iter().filter(|host| is_port(host)).collect();
    let Some(first) = ports.first() else { return Ok(Vec::new()) };
    let refused = |reason: String| DaemonError::Option(format!("cannot listen on {first}: {reason}"));
    let files = options.tls.as_ref().ok_or_else(|| {
        refused("without TLS, everybody who reaches the port would have root's rights: set --tlscacert, --tlscert and --tlskey".into())
    })?;
    if options.hosts.iter().all(|host| is_port(host)) {
        return Err(refused("the daemon also needs a socket: add --host unix://PATH".into()));
    }
    let acceptor = TlsAcceptor::new(files)?;
    ports
        .into_iter()
        .map(|host| {
            let port = Port {
                listener: listen(host)?,
                acceptor: acceptor.clone(),
                clients: clients.clone(),
                env: env.clone(),
            };
            Ok(env.spawn("api port", port.run()))
        })
        .collect()
}

fn listen(host: &str) -> Result<TcpListener, DaemonError> {
    let failed = |reason: String| DaemonError::Option(format!("cannot listen on {host}: {reason}"));
    let place = host.strip_prefix("tcp://").unwrap_or(host).trim_end_matches('/');
    let addresses: Vec<SocketAddr> = place
        .to_socket_addrs()
        .map_err(|error| failed(format!("{error}; use tcp://ADDRESS:PORT, as in tcp://0.0.0.0:2376")))?
        .collect();
    let listener = StdListener::bind(addresses.as_slice()).map_err(|error| failed(error.to_string()))?;
    let listener = listener.set_nonblocking(true).and_then(|()| TcpListener::from_std(listener));
    listener.map_err(|error| failed(error.to_string()))
}

/// Does the server's part of a handshake.
#[derive(Clone)]
struct TlsAcceptor {
    usual: Arc<ServerConfig>,
    /// For clients that have none of the usual curves.
    with_slow_curves: Arc<ServerConfig>,
}

impl TlsAcceptor {
    fn new(files: &TlsFiles) -> Result<Self, DaemonError> {
        Ok(Self {
            usual: Arc::new(config(files, skep_tls::server_provider())?),
            with_slow_curves: Arc::new(config(files, skep_tls::crypto_provider())?),
        })
    }

    async fn accept(&self, stream: TcpStream) -> std::io::Result<TlsStream<TcpStream>> {
        let handshake = LazyConfigAcceptor::new(Acceptor::default(), stream).await?;
        let hello = handshake.client_hello();
        let offered = hello.named_groups().unwrap_or_default();
        let has_usual_curve =
            self.usual.crypto_provider().kx_groups.iter().any(|group| offered.contains(&group.name()));
        let config = if has_usual_curve { &self.usual } else { &self.with_slow_curves };
        handshake.into_stream(Arc::clone(config)).await
    }
}

fn config(files: &TlsFiles, provider: CryptoProvider) -> Result<ServerConfig, DaemonError> {
    let unusable = |path: &Path, reason: &dyn std::fmt::Display| {
        DaemonError::Option(format!("the TLS file {} cannot be used: {reason}", path.display()))
    };
    let mut roots = RootCertStore::empty();
    for root in certificates(&files.ca)? {
        roots.add(root).map_err(|error| unusable(&files.ca, &error))?;
    }
    let provider = Arc::new(provider);
    let verifier = WebPkiClientVerifier::builder_with_provider(Arc::new(roots), Arc::clone(&provider))
        .build()
        .map_err(|error| unusable(&files.ca, &error))?;
    let key =
        PrivateKeyDer::from_pem_slice(&read(&files.key)?).map_err(|error| unusable(&files.key, &error))?;
    ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .map_err(|error| unusable(&files.cert, &error))?
        .with_client_cert_verifier(verifier)
        .with_single_cert(certificates(&files.cert)?, key)
        .map_err(|error| unusable(&files.cert, &error))
}

fn read(path: &Path) -> Result<Vec<u8>, DaemonError> {
    fs::read(path).map_err(DaemonError::file("read", path))
}

fn certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, DaemonError> {
    let wrong = |reason: String| {
        DaemonError::Option(format!("the TLS file {} cannot be used: {reason}", path.display()))
    };
    let found: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&read(path)?).collect();
    match found {
        Ok(found) if found.is_empty() => Err(wrong("it has no certificate in PEM format".to_owned())),
        found => found.map_err(|error| wrong(error.to_string())),
    }
}

/// One listening port.
struct Port {
    listener: TcpListener,
    acceptor: TlsAcceptor,
    clients: Sender<RemoteClient>,
    env: Env,
}

impl Port {
    async fn run(self) {
        loop {
            match self.listener.accept().await {
                Ok((stream, peer)) => {
                    let (acceptor, clients, env) =
                        (self.acceptor.clone(), self.clients.clone(), self.env.clone());
                    let passing = async move {
                        if let Err(error) = pass_on(stream, &acceptor, &clients, &env).await {
                            tracing::debug!(%peer, %error, "a connection to the API's port has failed");
                        }
                    };
                    self.env.spawn("api port connection", passing).detach();
                }
                Err(error) => {
                    tracing::warn!(%error, "cannot accept a connection to the API's port");
                    self.env.sleep(PAUSE).await;
                }
            }
        }
    }
}

/// Gives the API a client that has shown a valid certificate.
async fn pass_on(
    stream: TcpStream,
    acceptor: &TlsAcceptor,
    clients: &Sender<RemoteClient>,
    env: &Env,
) -> std::io::Result<()> {
    stream.set_nodelay(true)?;
    let address = stream.peer_addr()?.ip().to_canonical();
    let accepted = env.timeout(HANDSHAKE_TIMEOUT, acceptor.accept(stream)).await;
    let stream = accepted.map_err(|_| std::io::Error::from(std::io::ErrorKind::TimedOut))??;
    let leaf = stream.get_ref().1.peer_certificates().and_then(<[_]>::first);
    let name = leaf.and_then(|leaf| skep_identity::common_name(leaf)).unwrap_or_default();
    let sent = clients.send(RemoteClient::Certified { stream, name, address }).await;
    sent.map_err(|_| std::io::Error::other("the daemon is stopping"))
}
