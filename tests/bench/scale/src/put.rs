//! etcd's call `Put`: its clients, and a server that turns it into a write of a manager. So both are measured
//! with the same clients, in another process.

use std::convert::Infallible;
use std::net::SocketAddr;
use std::time::Duration;

use anyhow::Result;
use skep_identity::{LiveIdentity, TlsConnection};
use skep_manager::ControlApi;
use skep_model::{ConfigId, Content, ContentSpec};
use skep_runtime::Random;
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::transport::{Channel, Server};
use tonic::{Request, Response, Status};
use tonic_prost::ProstCodec;
use tower::service_fn;

use crate::measured::{Writes, writes};

/// As many connections as etcd's own benchmark would be given.
const CONNECTIONS: usize = 16;

/// The parts of etcd's `PutRequest` that are needed.
#[derive(Clone, PartialEq, prost::Message)]
struct Put {
    #[prost(string, tag = "1")]
    key: String,
    #[prost(bytes = "vec", tag = "2")]
    value: Vec<u8>,
}

/// Lets the clients write 100 bytes under new keys, again and again.
pub(crate) async fn measure(
    connect: impl Fn() -> Result<Channel>,
    clients: usize,
    limit: Duration,
) -> Result<Writes> {
    let channels = (0..CONNECTIONS).map(|_| connect()).collect::<Result<Vec<_>>>()?;
    let run = Random::from_system().number();
    let put = move |client: usize, number: usize| {
        let channel = channels[client % CONNECTIONS].clone();
        let put = Put { key: format!("c{run:x}-{client}-{number}"), value: vec![7; 100] };
        async move { call::<_, ()>(channel, "/etcdserverpb.KV/Put", put).await.is_ok() }
    };
    writes(clients, limit, put).await
}

/// Makes one gRPC call.
pub(crate) async fn call<Q: prost::Message + 'static, A: prost::Message + Default + 'static>(
    channel: Channel,
    path: &'static str,
    request: Q,
) -> Result<A> {
    let mut grpc = tonic::client::Grpc::new(channel);
    grpc.ready().await?;
    let path = PathAndQuery::from_static(path);
    Ok(grpc.unary(Request::new(request), path, ProstCodec::default()).await?.into_inner())
}

/// Serves `Put` with TLS on a free port, and returns its address. Each call creates a config.
pub(crate) async fn serve(control: ControlApi, identity: &LiveIdentity) -> Result<SocketAddr> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let (address, tls) = (listener.local_addr()?, TlsAcceptor::from(identity.server()));
    let connections = futures::stream::unfold((listener, tls), |(listener, tls)| async {
        Some((accept(&listener, &tls).await, (listener, tls)))
    });
    let service = service_fn(move |request| {
        let control = control.clone();
        let put = service_fn(move |put: Request<Put>| create(control.clone(), put.into_inner()));
        async {
            Ok::<_, Infallible>(tonic::server::Grpc::new(ProstCodec::default()).unary(put, request).await)
        }
    });
    tokio::spawn(Server::builder().serve_with_incoming(service, connections));
    Ok(address)
}

async fn accept(listener: &TcpListener, tls: &TlsAcceptor) -> std::io::Result<TlsConnection> {
    let stream = listener.accept().await?.0;
    stream.set_nodelay(true)?;
    Ok(TlsConnection::new(tls.accept(stream).await?))
}

async fn create(control: ControlApi, put: Put) -> Result<Response<()>, Status> {
    let spec = ContentSpec { name: put.key, ..ContentSpec::default() };
    let created = control.create_content::<ConfigId>(spec, Content(put.value)).await;
    created.map(|_| Response::new(())).map_err(|error| Status::unknown(error.to_string()))
}
