//! Downloads a layer and unpacks it into the store at the same time.

use std::io;
use std::sync::Arc;

use skep_image::IncomingImage;
use skep_registry::Blob;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio_util::io::SyncIoBridge;

use crate::TransferError;
use crate::progress::{LayerCounter, LayerStep};

/// Size of the buffer between the download and the unpacking.
const BUFFER_BYTES: usize = 1024 * 1024;
const PIECE_BYTES: usize = 128 * 1024;

/// Why not all bytes of a layer were passed on.
enum LayerError {
    /// The download failed. The error may contain one of the registry client.
    Registry(io::Error),
    /// The unpacking stopped reading. It returns its own error.
    Unpacking,
}

/// Downloads a layer and unpacks it while it arrives.
pub(crate) async fn receive(
    receiving: Arc<IncomingImage>,
    index: usize,
    mut blob: Blob,
    counter: Arc<LayerCounter>,
) -> Result<(), TransferError> {
    counter.set(LayerStep::Moving);
    let (mut inlet, outlet) = tokio::io::duplex(BUFFER_BYTES);
    // If the pull is cancelled, `inlet` is dropped too, and the unpacking thread sees the end of the data.
    let unpacking = skep_runtime::spawn_blocking(move || receiving.unpack(index, SyncIoBridge::new(outlet)));
    let moved = pump(&mut blob, &mut inlet, &counter).await;
    drop(inlet);
    let unpacked = unpacking.await.map_err(|_| TransferError::Stopped)?;
    match moved {
        Err(LayerError::Registry(error)) => Err(registry_error(error)),
        Ok(()) | Err(LayerError::Unpacking) => {
            unpacked?;
            counter.set(LayerStep::Done);
            Ok(())
        }
    }
}

async fn pump(
    blob: &mut Blob,
    inlet: &mut tokio::io::DuplexStream,
    counter: &LayerCounter,
) -> Result<(), LayerError> {
    let mut piece = vec![0; PIECE_BYTES];
    loop {
        let count = blob.read(&mut piece).await.map_err(LayerError::Registry)?;
        let Some(bytes) = piece.get(..count).filter(|bytes| !bytes.is_empty()) else { return Ok(()) };
        inlet.write_all(bytes).await.map_err(|_| LayerError::Unpacking)?;
        counter.add(count as u64);
    }
}

/// Unwraps the registry client's error from an I/O error.
pub(crate) fn registry_error(error: io::Error) -> TransferError {
    match error.downcast::<skep_registry::Error>() {
        Ok(error) => error.into(),
        Err(error) => TransferError::Broken(error),
    }
}
