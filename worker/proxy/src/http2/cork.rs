//! Gathers the frames of a connection.
//!
//! `h2` writes and flushes each frame of data on its own, which costs a TLS record and a system call each.
//! Here they wait until `h2` has nothing more to do, and never longer.

use std::cell::RefCell;
use std::io::{self, IoSlice};
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use crate::exchange::Transport;
use crate::limits;

/// `h2` gets one clone. Whoever polls `h2` keeps another, and calls `poll_release` after each time.
#[derive(Clone)]
pub(super) struct Cork(Rc<RefCell<Gathered>>);

struct Gathered {
    transport: Box<dyn Transport>,
    bytes: Vec<u8>,
    written: usize,
}

impl Cork {
    pub(super) fn new(transport: Box<dyn Transport>) -> Self {
        Self(Rc::new(RefCell::new(Gathered { transport, bytes: Vec::new(), written: 0 })))
    }

    /// Is ready only if the connection has failed.
    pub(super) fn poll_release(&self, context: &mut Context<'_>) -> Poll<()> {
        let mut gathered = self.0.borrow_mut();
        let released = ready!(gathered.poll_write_all(context));
        gathered.bytes = Vec::new();
        match released.map(|()| Pin::new(&mut gathered.transport).poll_flush(context)) {
            Err(_) | Ok(Poll::Ready(Err(_))) => Poll::Ready(()),
            Ok(_) => Poll::Pending,
        }
    }
}

impl Gathered {
    fn poll_write_all(&mut self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        while self.written < self.bytes.len() {
            match ready!(Pin::new(&mut self.transport).poll_write(context, &self.bytes[self.written..]))? {
                0 => return Poll::Ready(Err(io::ErrorKind::WriteZero.into())),
                count => self.written += count,
            }
        }
        self.bytes.clear();
        self.written = 0;
        Poll::Ready(Ok(()))
    }
}

impl AsyncRead for Cork {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0.borrow_mut().transport).poll_read(context, buffer)
    }
}

impl AsyncWrite for Cork {
    fn poll_write(self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.poll_write_vectored(context, &[IoSlice::new(bytes)])
    }

    fn poll_write_vectored(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        parts: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let mut gathered = self.0.borrow_mut();
        if gathered.bytes.len() >= limits::READ_BYTES {
            ready!(gathered.poll_write_all(context))?;
        }
        let count: usize = parts.iter().map(|part| part.len()).sum();
        if gathered.bytes.is_empty() {
            // More frames of this size are likely to follow, and growing would copy them.
            gathered.bytes.reserve(count + (count * 8).min(limits::READ_BYTES));
        }
        parts.iter().for_each(|part| gathered.bytes.extend_from_slice(part));
        Poll::Ready(Ok(count))
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let mut gathered = self.0.borrow_mut();
        ready!(gathered.poll_write_all(context))?;
        Pin::new(&mut gathered.transport).poll_shutdown(context)
    }
}
