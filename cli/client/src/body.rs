//! The bodies of requests.

use std::os::fd::AsFd;
use std::path::Path;

use bytes::Bytes;
use futures::TryStreamExt;
use http_body_util::combinators::BoxBody;
use http_body_util::{BodyExt, Full, StreamBody};
use hyper::body::Frame;
use tokio::io::AsyncRead;
use tokio_util::io::ReaderStream;

use crate::failure::Failure;

/// A request body.
pub type Body = BoxBody<Bytes, std::io::Error>;
/// How many bytes of a file are read at a time.
const PIECE_BYTES: usize = 256 * 1024;

pub(crate) fn body_of(bytes: Bytes) -> Body {
    Full::new(bytes).map_err(|never| match never {}).boxed()
}

/// A request body that streams from a file or pipe.
pub fn body_from(reader: impl AsyncRead + Send + Sync + 'static) -> Body {
    BodyExt::boxed(StreamBody::new(ReaderStream::with_capacity(reader, PIECE_BYTES).map_ok(Frame::data)))
}

/// A request body that streams from standard input.
///
/// # Errors
/// If standard input is closed.
pub fn body_from_stdin() -> Result<Body, Failure> {
    let failed = |error| Failure::file(Path::new("standard input"), error);
    let input = std::io::stdin().as_fd().try_clone_to_owned().map_err(failed)?;
    Ok(body_from(tokio::fs::File::from_std(input.into())))
}
