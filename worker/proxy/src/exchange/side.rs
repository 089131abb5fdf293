//! What an exchange needs of the protocols.

use std::mem::MaybeUninit;
use std::task::{Context, Poll};

use bytes::Bytes;
use http::HeaderMap;
use tokio::io::{AsyncRead, AsyncWrite, DuplexStream};
use tokio::net::TcpStream;

use super::Response;

/// A part of a body.
#[derive(Clone)]
pub(crate) enum BodyChunk {
    More(Bytes),
    /// It may be empty.
    Last(Bytes),
    /// They end the body too.
    Trailers(Box<HeaderMap>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Broken {
    Closed,
    /// With what is wrong.
    Malformed(&'static str),
    /// The task says that it has not acted on the request.
    Unprocessed,
}

/// Where a body comes from.
pub(crate) trait Source {
    fn poll_piece(&mut self, context: &mut Context<'_>) -> Poll<Result<BodyChunk, Broken>>;
}

/// A client or a task, as the source of one body and the sink of the other.
pub(crate) trait Side: Source {
    /// Must be ready before each `push`.
    fn poll_room(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Broken>>;
    fn push(&mut self, piece: BodyChunk) -> Result<(), Broken>;
    fn poll_flush(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Broken>>;
}

pub(crate) trait Client {
    fn side(&mut self) -> &mut dyn Side;
    /// Passes on a response with 1xx, other than 101.
    fn inform(&mut self, response: Response);
    fn respond(&mut self, response: Response) -> Result<(), Broken>;
    /// Ready when the client has left. It is not asked while `poll_piece` is pending.
    fn poll_gone(&mut self, context: &mut Context<'_>) -> Poll<()>;
}

pub(crate) trait Transport: AsyncRead + AsyncWrite + Unpin {
    /// Whether an unused connection has neither been closed nor got bytes. Unless `certainly`, it may miss
    /// what came since the runtime last looked.
    fn is_quiet(&self, _certainly: bool) -> bool {
        true
    }
}

impl Transport for TcpStream {
    fn is_quiet(&self, certainly: bool) -> bool {
        let read = if certainly {
            socket2::SockRef::from(self).peek(&mut [MaybeUninit::uninit()])
        } else {
            self.try_read(&mut [0])
        };
        read.is_err_and(|error| error.kind() == std::io::ErrorKind::WouldBlock)
    }
}

impl Transport for tokio_rustls::client::TlsStream<TcpStream> {
    fn is_quiet(&self, certainly: bool) -> bool {
        self.get_ref().0.is_quiet(certainly)
    }
}

impl Transport for tokio_rustls::server::TlsStream<TcpStream> {}
impl Transport for DuplexStream {}
impl<R: AsyncRead + Unpin, W: AsyncWrite + Unpin> Transport for tokio::io::Join<R, W> {}
