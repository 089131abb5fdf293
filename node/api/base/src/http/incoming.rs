//! Request bodies that may be refused before they have been read completely.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use axum::body::{Body, BodyDataStream};
use bytes::Bytes;
use futures::{Stream, StreamExt};
use parking_lot::Mutex;

use crate::host::streams::Upload;
use crate::http::refusal::Refusal;

/// Maximum number of bytes to read and discard after a refusal. Docker's client only shows the response once
/// it has sent its whole body.
const DRAINED_BYTES_MAX: usize = 64 * 1024 * 1024;

/// A request body that several owners can read. When one of them gives up early, another can still read the
/// rest.
#[derive(Clone, Debug)]
pub struct Incoming(Arc<Mutex<BodyDataStream>>);

impl Incoming {
    pub fn new(body: Body) -> Self {
        Self(Arc::new(Mutex::new(body.into_data_stream())))
    }

    /// The body as a stream, for a call that consumes it.
    pub fn upload(&self) -> Upload {
        self.clone().map(|piece| piece.map_err(std::io::Error::other)).boxed()
    }

    /// Returns the outcome. On an error it first reads the rest of the body, so that the client gets to see
    /// the error.
    pub async fn settle<T, E: Into<Refusal>>(mut self, outcome: Result<T, E>) -> Result<T, Refusal> {
        match outcome {
            Ok(done) => Ok(done),
            Err(refused) => {
                let mut read = 0;
                while let Some(Ok(piece)) = self.next().await {
                    read += piece.len();
                    if read > DRAINED_BYTES_MAX {
                        break;
                    }
                }
                Err(refused.into())
            }
        }
    }
}

impl Stream for Incoming {
    type Item = Result<Bytes, axum::Error>;

    fn poll_next(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        self.0.lock().poll_next_unpin(context)
    }
}
