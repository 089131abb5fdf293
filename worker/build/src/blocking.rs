//! Runs work on files outside the async threads.

use crate::BuildError;

/// Does work on files where it holds up nobody.
pub(crate) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, BuildError> + Send + 'static,
) -> Result<T, BuildError> {
    skep_runtime::spawn_blocking(work).await.map_err(BuildError::build_host)?
}
