//! Serves the API to clients on other hosts.

use std::io;
use std::net::{IpAddr, Shutdown};
use std::os::fd::AsFd;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use futures::future::join_all;
use futures::stream::{BoxStream, StreamExt};
use rustix::net::sockopt;
use skep_api_base::context::api::Api;
use skep_manager::ApiClient;
use skep_model::deadlines;
use skep_runtime::Task;
use tokio::net::TcpStream;
use tokio_rustls::server::TlsStream;
use tokio_util::io::InspectReader;

use super::connection::connection;
use crate::access::{Peer, Session};

/// More connections than this are closed at once.
const CONNECTIONS_MAX: usize = 4096;
/// A client is probed after so much silence, so that streams to one that is gone do not stay open.
const PROBE_AFTER: Duration = Duration::from_secs(30);

/// A connection after its TLS handshake.
#[derive(Debug)]
pub enum RemoteClient {
    /// On the managers' port.
    Unknown(ApiClient),
    /// With a certificate of the operator's CA, which has this common name.
    Certified { stream: TlsStream<TcpStream>, name: String, address: IpAddr },
}

pub(crate) async fn serve(api: Api, router: Router, clients: BoxStream<'static, RemoteClient>) {
    let mut clients = std::pin::pin!(clients.take_until(api.shutdown.cancelled()));
    let mut open: Vec<Task<()>> = Vec::new();
    while let Some(client) = clients.next().await {
        open.retain(|connection| !connection.is_finished());
        let admitted = if open.len() < CONNECTIONS_MAX {
            admit(&api, &router, client)
        } else {
            Err(io::Error::other("too many connections"))
        };
        open.extend(
            admitted.inspect_err(|error| tracing::debug!(%error, "a client of the API was turned away")),
        );
    }
    let _ = api.env.timeout(deadlines::API_CALLS_ENDED, join_all(open.into_iter().map(Task::join))).await;
}

fn admit(api: &Api, router: &Router, client: RemoteClient) -> io::Result<Task<()>> {
    let (router, shutdown) = (router.clone(), api.shutdown.clone());
    let ApiClient { stream, address, binding, throttle } = match client {
        RemoteClient::Certified { stream, name, address } => {
            let serving = connection(stream, Peer::Certified { name, address }, router, shutdown);
            return Ok(api.env.spawn("api connection", serving));
        }
        RemoteClient::Unknown(client) => client,
    };
    let socket = std::net::TcpStream::from(stream.get_ref().0.as_fd().try_clone_to_owned()?);
    sockopt::set_socket_keepalive(&socket, true)?;
    sockopt::set_tcp_keepidle(&socket, PROBE_AFTER)?;
    let session = Arc::new(Session::new(address, binding, throttle));
    let (watched, own) = (Arc::clone(&session), api.clone());
    let watch = api.env.spawn("api session", async move {
        watched.ended(&own).await;
        // An error means that the client has gone already.
        let _ = socket.shutdown(Shutdown::Both);
    });
    // The watch goes with the stream, which outlives HTTP when a client takes it over.
    let stream = InspectReader::new(stream, move |_: &[u8]| {
        let _ = &watch;
    });
    Ok(api.env.spawn("api connection", connection(stream, Peer::Port(session), router, shutdown)))
}
