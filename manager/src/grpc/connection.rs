//! A connection from a member that closes when the manager stops.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use skep_identity::{TlsConnection, TlsPeer};
use skep_runtime::Shutdown;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tonic::transport::server::Connected;

/// Without this, connections would stay open after the manager has stopped. Peers would keep talking to it
/// although another manager may already be listening at its address.
pub(crate) struct Connection {
    inner: TlsConnection,
    over: Pin<Box<dyn Future<Output = ()> + Send>>,
}

impl Connection {
    /// Wraps a connection so that it closes on `shutdown`.
    pub(crate) fn new(inner: TlsConnection, shutdown: &Shutdown) -> Self {
        // A token of its own, because each read takes its lock.
        Self { inner, over: Box::pin(shutdown.child_token().cancelled_owned()) }
    }

    /// Returns an error once the manager is stopping. Until then, the task is woken when that happens.
    fn check(&mut self, context: &mut Context<'_>) -> io::Result<()> {
        match self.over.as_mut().poll(context) {
            Poll::Ready(()) => {
                Err(io::Error::new(io::ErrorKind::ConnectionAborted, "the manager has stopped"))
            }
            Poll::Pending => Ok(()),
        }
    }
}

impl Connected for Connection {
    type ConnectInfo = TlsPeer;

    fn connect_info(&self) -> TlsPeer {
        self.inner.connect_info()
    }
}

impl AsyncRead for Connection {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.check(context)?;
        Pin::new(&mut self.inner).poll_read(context, buffer)
    }
}

impl AsyncWrite for Connection {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.inner).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_shutdown(context)
    }
}
