//! The calls with which the daemon asks a client for files, secrets and logins.

use std::io;

use axum::http::uri::{PathAndQuery, Uri};
use futures::{Stream, StreamExt, TryStreamExt, stream};
use hyper::client::conn::http2::SendRequest;
use prost::Message;
use skep_api_base::host::streams::Upload;
use tonic::body::Body;
use tonic::metadata::MetadataMap;
use tonic::{Request, Status, Streaming};
use tonic_prost::ProstCodec;

use super::messages::{Data, Name};

/// A client's session.
#[derive(Clone, Debug)]
pub(super) struct Session(SendRequest<Body>);

impl Session {
    pub(super) fn new(calls: SendRequest<Body>) -> Self {
        Self(calls)
    }

    /// Begins a call with streams in both directions.
    pub(super) async fn call<Out: Message + 'static, In: Message + Default + 'static>(
        &self,
        method: &'static str,
        metadata: MetadataMap,
        messages: impl Stream<Item = Out> + Send + 'static,
    ) -> Result<Streaming<In>, Status> {
        let mut calls = self.0.clone();
        let calls = tower::service_fn(move |request| calls.send_request(request));
        let mut client = tonic::client::Grpc::with_origin(calls, Uri::from_static("http://session"));
        let request = Request::from_parts(metadata, Default::default(), messages);
        let answer = client.streaming(request, PathAndQuery::from_static(method), ProstCodec::default());
        Ok(answer.await?.into_inner())
    }

    /// The archive that the client reads from its standard input. It names it by a URL with this path.
    pub(super) async fn upload(&self, path: &str) -> Result<Upload, Status> {
        let mut metadata = MetadataMap::new();
        metadata.insert(
            "urlpath",
            path.parse().map_err(|_| Status::invalid_argument("a context's URL is invalid"))?,
        );
        let pieces =
            self.call::<Data, Data>("/moby.upload.v1.Upload/Pull", metadata, stream::empty()).await?;
        Ok(pieces.map_ok(|piece| piece.data.into()).map_err(io::Error::other).boxed())
    }

    /// None if the client has nothing of this name, or does not offer the call.
    pub(super) async fn ask<In: Message + Default + 'static>(
        &self,
        method: &'static str,
        name: &str,
    ) -> Option<In> {
        let question = stream::iter([Name { name: name.to_owned() }]);
        self.call(method, MetadataMap::new(), question).await.ok()?.message().await.ok()?
    }
}
