//! Answers that are written while they are sent.

use std::io::{self, BufWriter, Write};

use bytes::Bytes;
use futures::{StreamExt, stream};
use skep_api::Download;
use skep_runtime::Env;
use tokio::sync::mpsc;

/// Size of the pieces in which an archive is sent, and how many of them may wait for a slow client.
const PIECE_BYTES: usize = 256 * 1024;
const PIECES_WAITING: usize = 4;

/// What `write` writes, in a thread of its own. If it fails, so does the download.
pub(crate) fn download<E: std::error::Error + Send + Sync + 'static>(
    env: &Env,
    what: &'static str,
    write: impl FnOnce(&mut BufWriter<ChunkWriter>) -> Result<(), E> + Send + 'static,
) -> Download {
    let (sender, receiver) = mpsc::channel(PIECES_WAITING);
    let working = env.clone();
    let writing = async move {
        let write = move || {
            let mut out = BufWriter::with_capacity(PIECE_BYTES, ChunkWriter(sender.clone()));
            let written = write(&mut out).map_err(io::Error::other).and_then(|()| out.flush());
            // A client that has disconnected needs no answer.
            if let Err(error) = written
                && !sender.is_closed()
            {
                tracing::warn!(%error, "{what} was interrupted");
                let _ = sender.blocking_send(Err(error));
            }
        };
        // The result has already been reported inside.
        let _ = working.spawn_waiting(what, write).await;
    };
    env.spawn(what, writing).detach();
    let next =
        |mut receiver: mpsc::Receiver<_>| async { receiver.recv().await.map(|piece| (piece, receiver)) };
    stream::unfold(receiver, next).boxed()
}

/// Sends what is written to it as pieces.
pub(crate) struct ChunkWriter(mpsc::Sender<io::Result<Bytes>>);

impl Write for ChunkWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let sent = self.0.blocking_send(Ok(Bytes::copy_from_slice(bytes)));
        sent.map(|()| bytes.len()).map_err(|_| io::ErrorKind::BrokenPipe.into())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
