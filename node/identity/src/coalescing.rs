//! Sends small writes together.
//!
//! An answer over HTTP/2 has three parts, and different tasks write them in quick succession. Without this, each
//! would be encrypted, sent and received on its own, which costs more than most answers do.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// Maximum number of bytes that are held back: as many as a TLS record holds.
const HELD_MAX: usize = 16 << 10;

/// A stream whose first flush after a write lets other tasks run, so that they can add to what is sent.
#[derive(Debug)]
pub(crate) struct CoalescingStream<S> {
    stream: S,
    held: Vec<u8>,
    /// Number of bytes at the start of `held` that were sent.
    sent: usize,
    /// Whether other tasks have had their turn.
    yielded: bool,
}

impl<S: AsyncWrite + Unpin> CoalescingStream<S> {
    /// Wraps a stream.
    pub(crate) fn new(stream: S) -> Self {
        Self { stream, held: Vec::new(), sent: 0, yielded: false }
    }

    /// The wrapped stream.
    pub(crate) fn get_mut(&mut self) -> &mut S {
        &mut self.stream
    }

    fn send(&mut self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        while self.sent < self.held.len() {
            let written = ready!(Pin::new(&mut self.stream).poll_write(context, &self.held[self.sent..]))?;
            if written == 0 {
                return Poll::Ready(Err(io::ErrorKind::WriteZero.into()));
            }
            self.sent += written;
        }
        self.held.clear();
        self.sent = 0;
        self.yielded = false;
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for CoalescingStream<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        if self.held.len() + bytes.len() > HELD_MAX {
            ready!(self.send(context))?;
        }
        if bytes.len() > HELD_MAX {
            return Pin::new(&mut self.stream).poll_write(context, bytes);
        }
        self.held.extend_from_slice(bytes);
        Poll::Ready(Ok(bytes.len()))
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        if !self.held.is_empty() && !self.yielded {
            self.yielded = true;
            context.waker().wake_by_ref();
            return Poll::Pending;
        }
        ready!(self.send(context))?;
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.send(context))?;
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for CoalescingStream<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(context, buffer)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::AsyncWriteExt;

    use super::*;

    /// Notes what each write has sent.
    #[derive(Debug, Default)]
    struct Writes(Vec<Vec<u8>>);

    impl AsyncWrite for Writes {
        fn poll_write(
            mut self: Pin<&mut Self>,
            _: &mut Context<'_>,
            bytes: &[u8],
        ) -> Poll<io::Result<usize>> {
            // A stream may take less than it is given.
            let taken = bytes.len().min(10_000);
            self.0.push(bytes[..taken].to_vec());
            Poll::Ready(Ok(taken))
        }

        fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
            Poll::Ready(Ok(()))
        }

        fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
            Poll::Ready(Ok(()))
        }
    }

    #[tokio::test]
    async fn small_writes_are_sent_together_and_large_ones_as_they_are() {
        let mut stream = CoalescingStream::new(Writes::default());
        for part in ["head ", "body ", "end"] {
            stream.write_all(part.as_bytes()).await.unwrap();
        }
        assert!(stream.stream.0.is_empty());
        stream.flush().await.unwrap();
        assert_eq!(stream.stream.0, [b"head body end".to_vec()]);
        let large: Vec<u8> = (0..100_000_u32).map(|number| number.to_le_bytes()[0]).collect();
        stream.write_all(b"before").await.unwrap();
        stream.write_all(&large).await.unwrap();
        stream.write_all(&large[..12_000]).await.unwrap();
        stream.shutdown().await.unwrap();
        let all: Vec<u8> = stream.stream.0.concat();
        assert!(all == [&b"head body endbefore"[..], &large, &large[..12_000]].concat());
    }

    #[tokio::test]
    async fn a_flush_lets_others_add_to_it() {
        let shared = std::sync::Mutex::new(CoalescingStream::new(Writes::default()));
        shared.lock().unwrap().held.extend_from_slice(b"first ");
        let flushed =
            std::future::poll_fn(|context| Pin::new(&mut *shared.lock().unwrap()).poll_flush(context));
        let added = async { shared.lock().unwrap().held.extend_from_slice(b"second") };
        let (flushed, ()) = tokio::join!(flushed, added);
        flushed.unwrap();
        assert_eq!(shared.into_inner().unwrap().stream.0, [b"first second".to_vec()]);
    }
}
