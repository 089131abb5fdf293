//! Lets managers read a node's reports: what it uses, what is on its disk, its logs and its events.
//!
//! A report is a call of the node's own API. Its path travels through the leader's relay, and its answer comes back the
//! same way. Volumes are listed, removed and renamed like that too, and no other calls of the API can be reached.

use std::io;

use axum::body::Body;
use axum::http::{Request, StatusCode};
use bytes::Bytes;
use futures::stream::{self, BoxStream};
use futures::{StreamExt, TryStreamExt};
use serde::de::DeserializeOwned;
use skep_model::{CallPiece, NodeCall, NodeId};
use skep_rest::ErrorMessage;
use skep_runtime::Duplex;
use tokio_util::codec::{FramedRead, LinesCodec};
use tokio_util::io::StreamReader;
use tower::ServiceExt;

use crate::context::api::Api;
use crate::host::streams::Download;
use crate::http::refusal::{Refusal, unavailable};

/// Largest part of an answer in one message of the relay.
const PIECE_BYTES_MAX: usize = 64 << 10;
/// Largest value that a node may answer with.
const VALUE_BYTES_MAX: usize = 16 << 20;

/// Reads a report that is one value.
pub async fn read<T: DeserializeOwned>(api: &Api, node: NodeId, path: &str) -> Result<T, Refusal> {
    let first = follow(api, node, path).await?.next().await;
    first.unwrap_or_else(|| Err(unavailable("the node gave no answer")))
}

/// Reads a report with one value in each line.
pub async fn follow<T: DeserializeOwned>(
    api: &Api,
    node: NodeId,
    path: &str,
) -> Result<BoxStream<'static, Result<T, Refusal>>, Refusal> {
    let is_own = api.managing()?.node == node;
    let bytes = if is_own { own(api, path).await? } else { remote(api, node, path).await? };
    let lines = FramedRead::new(StreamReader::new(bytes), LinesCodec::new_with_max_length(VALUE_BYTES_MAX));
    Ok(lines.map(|line| serde_json::from_str(&line.map_err(unavailable)?).map_err(unavailable)).boxed())
}

/// Makes a call that has no answer. `line` is its method and path, with a space between.
pub async fn command(api: &Api, node: NodeId, line: &str) -> Result<(), Refusal> {
    let is_own = api.managing()?.node == node;
    let bytes = if is_own { own(api, line).await? } else { remote(api, node, line).await? };
    bytes.try_collect::<Vec<_>>().await.map(drop).map_err(|error| Refusal::new(StatusCode::CONFLICT, error))
}

async fn remote(api: &Api, node: NodeId, path: &str) -> Result<Download, Refusal> {
    if api.managing()?.view().node(node).is_none_or(|node| !node.may_be_up()) {
        return Err(unavailable("the node is down"));
    }
    let line = api.swarm.node_call(node, NodeCall::Report(path.to_owned())).await?;
    let pieces = stream::unfold(line, |mut line| async move {
        match line.incoming.recv().await? {
            CallPiece::Output { bytes, .. } => Some((Ok(Bytes::from(bytes)), line)),
            CallPiece::Failed { reason, .. } => Some((Err(io::Error::other(reason)), line)),
            _ => None,
        }
    });
    Ok(pieces.fuse().boxed())
}

async fn own(api: &Api, path: &str) -> Result<Download, Refusal> {
    let (method, path) = path.split_once(' ').unwrap_or(("GET", path));
    let request =
        Request::builder().method(method).uri(path).body(Body::empty()).map_err(Refusal::malformed)?;
    let Ok(answer) = (api.reports.0)(&Api { call: None, ..api.clone() }).oneshot(request).await;
    let status = answer.status();
    if status.is_success() {
        return Ok(answer.into_body().into_data_stream().map_err(io::Error::other).boxed());
    }
    let body = axum::body::to_bytes(answer.into_body(), PIECE_BYTES_MAX).await.unwrap_or_default();
    let reported = serde_json::from_slice::<ErrorMessage>(&body);
    Err(Refusal::new(
        status,
        reported.map_or_else(|_| "the node has no such report".into(), |reported| reported.message),
    ))
}

/// Answers one call, until the report ends or the caller has gone.
pub async fn answer(api: &Api, path: String, line: Duplex<CallPiece>) {
    let send = |piece| line.outgoing.send(piece);
    let sending = async {
        // Measuring volumes may take longer than the caller waits for a first sign.
        send(CallPiece::Begun).await?;
        let mut body = match own(api, &path).await {
            Ok(body) => body,
            Err(Refusal { message: reason, .. }) => {
                return send(CallPiece::Failed { missing: false, exit_code: None, reason }).await;
            }
        };
        while let Some(Ok(bytes)) = body.next().await {
            for piece in bytes.chunks(PIECE_BYTES_MAX) {
                send(CallPiece::Output { stderr: false, bytes: piece.to_vec() }).await?;
            }
        }
        send(CallPiece::Exit(0)).await
    };
    tokio::select! {
        biased;
        () = line.outgoing.closed() => {}
        _ = sending => {}
    }
}
