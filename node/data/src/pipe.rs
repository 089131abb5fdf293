//! A blocking stream of bytes over two streams of messages.

use std::io::{self, Read, Write};

use futures::{Stream, StreamExt};
use skep_wire::v1::SyncPiece;
use tokio::sync::mpsc::{Receiver, Sender, channel};
use tonic::Status;

/// The most bytes in one message.
const PIECE_BYTES: usize = 256 << 10;
/// Messages that may wait in each direction.
pub(crate) const QUEUED: usize = 4;

/// The blocking end. Its calls end when the other end is dropped.
#[derive(Debug)]
pub(crate) struct Pipe {
    incoming: Receiver<io::Result<Vec<u8>>>,
    outgoing: Sender<Vec<u8>>,
    rest: io::Cursor<Vec<u8>>,
}

/// Returns a pipe, and the future that moves its bytes. That ends when the pipe is dropped and all of it is handed on.
pub(crate) fn pipe(
    mut from: impl Stream<Item = Result<SyncPiece, Status>> + Unpin,
    to: Sender<SyncPiece>,
) -> (Pipe, impl Future<Output = ()>) {
    let ((arrived, incoming), (outgoing, mut written)) = (channel(QUEUED), channel::<Vec<u8>>(QUEUED));
    let receiving = async move {
        while let Some(piece) = tokio::select! {
            biased;
            () = arrived.closed() => None,
            piece = from.next() => piece,
        } {
            let data = piece.map(|piece| piece.data).map_err(|status| io::Error::other(reason(&status)));
            if arrived.send(data).await.is_err() {
                break;
            }
        }
    };
    let sending = async move {
        while let Some(data) = written.recv().await
            && to.send(SyncPiece { group: Vec::new(), data }).await.is_ok()
        {}
    };
    let pumping = async move {
        // What has arrived may explain why nothing can be sent any more, so both go on to their ends.
        futures::future::join(receiving, sending).await;
    };
    (Pipe { incoming, outgoing, rest: io::Cursor::default() }, pumping)
}

/// The innermost cause, because `transport error` alone does not help.
pub(crate) fn reason(status: &Status) -> String {
    let causes = std::iter::successors(std::error::Error::source(status), |error| error.source());
    causes.last().map_or_else(|| status.message().to_owned(), ToString::to_string)
}

impl Read for Pipe {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            match self.rest.read(buffer)? {
                0 if !buffer.is_empty() => {}
                count => return Ok(count),
            }
            match self.incoming.blocking_recv() {
                Some(data) => self.rest = io::Cursor::new(data?),
                None => return Ok(0),
            }
        }
    }
}

impl Write for Pipe {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let piece = bytes.get(..PIECE_BYTES).unwrap_or(bytes);
        let closed =
            |_| io::Error::new(io::ErrorKind::BrokenPipe, "the connection to the other node was closed");
        self.outgoing.blocking_send(piece.to_vec()).map_err(closed)?;
        Ok(piece.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
