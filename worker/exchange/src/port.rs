//! The port on which this node sends images to others.

use std::io;
use std::net::{IpAddr, SocketAddr, TcpListener as StdListener};
use std::time::Duration;

use skep_identity::{LiveIdentity, TlsConnection};
use skep_model::protocol::IMAGE_PORT;
use skep_runtime::Env;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio_rustls::TlsAcceptor;

/// Time limit for a TLS handshake.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);
/// Delay after a failed accept, for example because the process has too many open files.
const ACCEPT_RETRY: Duration = Duration::from_millis(100);

/// Opens the usual port, or any other if that one is taken. Managers tell other nodes which one it is.
pub(crate) fn open(address: IpAddr) -> io::Result<(TcpListener, u16)> {
    let listener = StdListener::bind(SocketAddr::new(address, IMAGE_PORT)).or_else(|error| {
        let listener = StdListener::bind(SocketAddr::new(address, 0))?;
        let port = listener.local_addr()?.port();
        tracing::warn!(
            port,
            %error,
            "TCP port {IMAGE_PORT} cannot be used, so this node sends images to other nodes on another one: open that one in firewalls"
        );
        Ok::<_, io::Error>(listener)
    })?;
    listener.set_nonblocking(true)?;
    let port = listener.local_addr()?.port();
    Ok((TcpListener::from_std(listener)?, port))
}

/// Accepts connections. Each handshake runs in a task of its own, so that a slow peer delays nobody.
pub(crate) async fn accept(
    env: Env,
    listener: TcpListener,
    identity: LiveIdentity,
    ready: mpsc::Sender<io::Result<TlsConnection>>,
) {
    loop {
        match listener.accept().await {
            Ok((stream, address)) => {
                let (limit, ready, acceptor) =
                    (env.clone(), ready.clone(), TlsAcceptor::from(identity.server()));
                let greet = async move {
                    match limit.timeout(HANDSHAKE_TIMEOUT, greet(stream, acceptor)).await {
                        // An error here means that the server has stopped.
                        Ok(Ok(connection)) => drop(ready.send(Ok(connection)).await),
                        Ok(Err(error)) => tracing::debug!(%address, %error, "a peer was refused"),
                        Err(late) => tracing::debug!(%address, %late, "a peer did not finish its handshake"),
                    }
                };
                env.spawn("handshake", greet).detach();
            }
            Err(error) => {
                tracing::warn!(%error, "a connection could not be accepted");
                env.sleep(ACCEPT_RETRY).await;
            }
        }
    }
}

async fn greet(stream: TcpStream, acceptor: TlsAcceptor) -> io::Result<TlsConnection> {
    stream.set_nodelay(true)?;
    Ok(TlsConnection::new(acceptor.accept(stream).await?))
}
