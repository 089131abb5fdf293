//! A session whose bytes travel in the messages of a call. Clients use one for a context that several builds share.

use std::io;

use bytes::Bytes;
use futures::{StreamExt, TryStreamExt};
use hyper::body::Incoming;
use hyper::{Request, Response};
use tokio::io::{duplex, join};
use tokio_util::io::{ReaderStream, StreamReader};
use tonic::body::Body;
use tonic::{Status, Streaming};
use tonic_prost::ProstCodec;

use super::messages::Data;
use super::sessions::Sessions;
use super::solve::Builder;

/// How many bytes may wait for the client. The daemon sends only requests.
const BUFFER_BYTES: usize = 16 << 10;

/// `Control.Session`.
pub(super) async fn session(builder: Builder, call: Request<Incoming>) -> Response<Body> {
    let open = tower::service_fn(move |request| std::future::ready(open(&builder, request)));
    tonic::server::Grpc::new(ProstCodec::<Data, Data>::default()).streaming(open, call).await
}

fn open(
    builder: &Builder,
    request: tonic::Request<Streaming<Data>>,
) -> Result<tonic::Response<tonic::codegen::BoxStream<Data>>, Status> {
    let (metadata, _, received) = request.into_parts();
    let id = Sessions::id_in(&metadata.into_headers())?;
    let received = received.map_ok(|piece| Bytes::from(piece.data)).map_err(io::Error::other);
    let (writing, written) = duplex(BUFFER_BYTES);
    let serving = builder.sessions.clone().serve(id, Box::new(join(StreamReader::new(received), writing)));
    builder.api.env.spawn("buildkit session", Box::pin(serving)).detach();
    let sent = ReaderStream::new(written).map_ok(|piece| Data { data: piece.into() });
    Ok(tonic::Response::new(sent.map_err(Status::from).boxed()))
}
