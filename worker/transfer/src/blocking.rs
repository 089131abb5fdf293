//! Calls the image store outside the async threads.

use crate::TransferError;

/// Runs blocking work on another thread.
pub(crate) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, skep_image::Error> + Send + 'static,
) -> Result<T, TransferError> {
    let done = skep_runtime::spawn_blocking(work).await;
    Ok(done.map_err(|_| TransferError::Stopped)??)
}
