//! Request bodies that are written while they are sent.

use std::io::{self, BufWriter, Write};

use bytes::Bytes;
use futures::{StreamExt, stream};
use http_body_util::{BodyExt, StreamBody};
use hyper::body::Frame;
use tokio::sync::mpsc;
use tokio::task::JoinHandle;

use crate::body::Body;

/// Size of the pieces, and how many of them may wait for the daemon.
const PIECE_BYTES: usize = 256 * 1024;
const PIECES_WAITING: usize = 4;

/// A body with what `write` writes in a thread of its own, and what that returns. If it fails, so does the request.
pub fn body_written<T: Send + 'static>(
    write: impl FnOnce(&mut BufWriter<BodyWriter>) -> io::Result<T> + Send + 'static,
) -> (Body, JoinHandle<io::Result<T>>) {
    let (sender, receiver) = mpsc::channel(PIECES_WAITING);
    let written = tokio::task::spawn_blocking(move || {
        let mut out = BufWriter::with_capacity(PIECE_BYTES, BodyWriter(sender.clone()));
        let written = write(&mut out).and_then(|done| out.flush().map(|()| done));
        if written.is_err() {
            // Fails if the daemon has stopped reading.
            let _ = sender.blocking_send(Err(io::ErrorKind::InvalidData.into()));
        }
        written
    });
    let next = |mut receiver: mpsc::Receiver<io::Result<Bytes>>| async {
        receiver.recv().await.map(|piece| (piece, receiver))
    };
    let pieces = stream::unfold(receiver, next).map(|piece| piece.map(Frame::data));
    (BodyExt::boxed(StreamBody::new(pieces)), written)
}

/// Sends what is written to it as pieces.
#[derive(Debug)]
pub struct BodyWriter(mpsc::Sender<io::Result<Bytes>>);

impl Write for BodyWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let sent = self.0.blocking_send(Ok(Bytes::copy_from_slice(bytes)));
        sent.map(|()| bytes.len()).map_err(|_| io::ErrorKind::BrokenPipe.into())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
