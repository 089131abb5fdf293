//! Keeps a large transfer from occupying a thread of the daemon.
//!
//! tokio lets a task make 128 writes in one turn, and a busy thread looks at other sockets only after 61 turns. On a slow CPU,
//! encrypting that much takes so long that the sessions of agents time out while a volume is copied.

use std::io;
use std::pin::{Pin, pin};
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

const BYTES_PER_TURN: usize = 128 << 10;

/// A stream that lets other tasks run, and the runtime poll its sockets, after every [`BYTES_PER_TURN`].
#[derive(Debug)]
pub(crate) struct YieldingStream<S> {
    stream: S,
    read: Turn,
    written: Turn,
}

/// The bytes in one direction since the stream has last yielded.
#[derive(Debug, Default)]
struct Turn(usize);

impl Turn {
    fn poll_continue(&mut self, context: &mut Context<'_>) -> Poll<()> {
        if self.0 < BYTES_PER_TURN {
            return Poll::Ready(());
        }
        self.0 = 0;
        // Its first poll arranges a wake-up. Unlike a direct one, that comes after the runtime has polled the sockets.
        pin!(tokio::task::yield_now()).poll(context)
    }
}

impl<S> YieldingStream<S> {
    pub(crate) fn new(stream: S) -> Self {
        Self { stream, read: Turn::default(), written: Turn::default() }
    }

    pub(crate) fn get_mut(&mut self) -> &mut S {
        &mut self.stream
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for YieldingStream<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        ready!(self.read.poll_continue(context));
        let before = buffer.filled().len();
        ready!(Pin::new(&mut self.stream).poll_read(context, buffer))?;
        self.read.0 += buffer.filled().len() - before;
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for YieldingStream<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        ready!(self.written.poll_continue(context));
        let count = ready!(Pin::new(&mut self.stream).poll_write(context, bytes))?;
        self.written.0 += count;
        Poll::Ready(Ok(count))
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::AsyncWriteExt;

    use super::*;

    #[tokio::test]
    async fn another_socket_is_served_during_a_transfer_that_never_has_to_wait() {
        let (other, mut peer) = tokio::net::UnixStream::pair().unwrap();
        peer.write_all(b"heartbeat").await.unwrap();
        let data = vec![7; 20 * BYTES_PER_TURN];
        let mut source = YieldingStream::new(&data[..]);
        let mut target = YieldingStream::new(Vec::new());
        let mut transfer = pin!(tokio::io::copy(&mut source, &mut target));
        let mut turns = 0;
        let counted = std::future::poll_fn(|context| {
            turns += usize::from(other.poll_read_ready(context).is_ready());
            transfer.as_mut().poll(context)
        });
        assert_eq!(counted.await.unwrap(), data.len() as u64);
        assert!(turns >= 19, "{turns}");
    }
}
