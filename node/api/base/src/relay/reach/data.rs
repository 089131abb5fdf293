//! Sends and receives the bytes of a call.

use std::io;

use bytes::Bytes;
use futures::{Stream, StreamExt, stream};
use skep_model::CallPiece;
use tokio::io::AsyncRead;
use tokio::sync::mpsc::Sender;
use tokio_util::io::ReaderStream;

use crate::host::streams::Download;

/// Most bytes in one message of the relay.
const PIECE_BYTES_MAX: usize = 64 << 10;

/// Sends all bytes and then their end. It stops early, without an error, if the other side has gone.
///
/// # Errors
/// If the source fails. No end is sent then.
pub async fn send_all(
    mut source: impl Stream<Item = io::Result<Bytes>> + Unpin,
    line: &Sender<CallPiece>,
) -> io::Result<()> {
    while let Some(bytes) = source.next().await {
        for piece in bytes?.chunks(PIECE_BYTES_MAX) {
            if line.send(CallPiece::Data(piece.to_vec())).await.is_err() {
                return Ok(());
            }
        }
    }
    let _ = line.send(CallPiece::DataEnd).await;
    Ok(())
}

/// The same for what is read from a connection.
pub async fn send_read(source: impl AsyncRead + Unpin, line: &Sender<CallPiece>) -> io::Result<()> {
    send_all(ReaderStream::with_capacity(source, PIECE_BYTES_MAX), line).await
}

/// The bytes in these messages, up to their end. If the messages stop before that, the last item is an error.
pub fn received(pieces: impl Stream<Item = CallPiece> + Send + Unpin + 'static) -> Download {
    let next = stream::try_unfold(pieces, |mut pieces| async move {
        match pieces.next().await {
            Some(CallPiece::Data(bytes)) => Ok(Some((Bytes::from(bytes), pieces))),
            Some(CallPiece::DataEnd) => Ok(None),
            Some(CallPiece::Failed { reason, .. }) => Err(io::Error::other(reason)),
            _ => Err(io::Error::other("the transfer was interrupted")),
        }
    });
    next.fuse().boxed()
}
