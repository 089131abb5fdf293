//! Measures directories.

use std::collections::BTreeMap;
use std::path::PathBuf;

use futures::{StreamExt, TryStreamExt, stream};
use skep_files::size_bytes;

use crate::error::EngineError;

/// Number of directories measured at the same time.
const AT_ONCE: usize = 4;

/// The size in bytes of the files in each directory, by its name.
pub(crate) async fn measured(dirs: Vec<(String, PathBuf)>) -> Result<BTreeMap<String, u64>, EngineError> {
    let one = |(name, path): (String, PathBuf)| async move {
        let size = skep_runtime::spawn_blocking(move || size_bytes(&path)).await;
        size.map(|size| (name, size)).map_err(|_| EngineError::Stopped)
    };
    stream::iter(dirs).map(one).buffer_unordered(AT_ONCE).try_collect().await
}
