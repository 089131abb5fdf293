//! Measures how much containers have written.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use futures::{StreamExt, TryStreamExt, stream};
use skep_trees::size_bytes;

use crate::engine::Engine;
use crate::error::EngineError;

/// Number of folders measured at the same time.
const AT_ONCE: usize = 4;

impl Engine {
    /// The size in bytes of what each container has written, by id. Volumes do not count.
    ///
    /// # Errors
    /// If the daemon is shutting down.
    pub async fn container_sizes(&self) -> Result<BTreeMap<String, u64>, EngineError> {
        let all = self.registry.all().into_iter().map(|container| {
            let id = container.info.id.clone();
            let path = self.directories.of(&id).path("upper");
            (id, path)
        });
        measured(all.collect()).await
    }

    /// The size of each volume in bytes, and the number of containers that use it, by name.
    ///
    /// # Errors
    /// If the daemon is shutting down.
    pub async fn volume_sizes(self: &Arc<Self>) -> Result<BTreeMap<String, (u64, u64)>, EngineError> {
        let all = self.volumes().into_iter().map(|volume| {
            let path = self.volume_path(&volume.name);
            (volume.name, path)
        });
        let sizes = measured(all.collect()).await?;
        let with_users = |(name, size): (String, u64)| {
            let users = self.volume_users(&name).len() as u64;
            (name, (size, users))
        };
        Ok(sizes.into_iter().map(with_users).collect())
    }
}

async fn measured(folders: Vec<(String, PathBuf)>) -> Result<BTreeMap<String, u64>, EngineError> {
    let one = |(name, path): (String, PathBuf)| async move {
        let size = tokio::task::spawn_blocking(move || size_bytes(&path)).await;
        size.map(|size| (name, size)).map_err(|_| EngineError::Stopped)
    };
    stream::iter(folders).map(one).buffer_unordered(AT_ONCE).try_collect().await
}
