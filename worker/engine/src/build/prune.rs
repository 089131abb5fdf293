//! Removes what builds keep for later ones.

use std::fs;
use std::path::PathBuf;
use std::sync::Arc;

use skep_files::size_bytes;
use skep_image::{Image, Removed};

use super::machine::{caches, steps};
use crate::engine::Engine;
use crate::error::EngineError;

impl Engine {
    /// Removes layers and contexts that only later builds would use, and the directories of cache mounts. The directories stay while
    /// a build runs. Returns the names of what was removed, and how many bytes that freed.
    ///
    /// # Errors
    /// When files cannot be removed.
    pub async fn prune_builds(self: &Arc<Self>) -> Result<(Vec<String>, u64), EngineError> {
        let alone = Arc::clone(&self.builds).try_write_owned().ok();
        let engine = Arc::clone(self);
        let pruned = skep_runtime::spawn_blocking(move || {
            let kept = engine.images.store.list().into_iter().filter(Image::is_build_layer);
            let kept: Vec<String> = kept.map(|image| image.id.to_string()).collect();
            let pruned = engine.images.store.prune(&kept, |_| false)?;
            let deleted = pruned.removed.into_iter().filter_map(|removed| match removed {
                Removed::Deleted(id) => Some(id.to_string()),
                Removed::Untagged(_) => None,
            });
            let (mut names, mut bytes) = (deleted.collect::<Vec<_>>(), pruned.freed_bytes);
            for context in engine.build_contexts.take_all() {
                bytes += size_bytes(context.directory.path());
            }
            if alone.is_some() {
                let removed = empty(&caches(&engine))?;
                empty(&steps(&engine))?;
                bytes += removed.iter().map(|(_, bytes)| bytes).sum::<u64>();
                names.extend(removed.into_iter().map(|(name, _)| name));
            }
            Ok((names, bytes))
        });
        pruned.await?
    }

    /// The same, unless a build runs. Returns how many bytes that freed.
    ///
    /// # Errors
    /// When files cannot be removed.
    pub async fn prune_idle_builds(self: &Arc<Self>) -> Result<u64, EngineError> {
        if self.is_building() { Ok(0) } else { Ok(self.prune_builds().await?.1) }
    }

    pub fn is_building(&self) -> bool {
        self.builds.try_write().is_err()
    }
}

/// Removes what is in a directory. Returns the names, and the sizes in bytes.
fn empty(dir: &PathBuf) -> Result<Vec<(String, u64)>, EngineError> {
    let mut removed = Vec::new();
    for entry in fs::read_dir(dir).into_iter().flatten().flatten() {
        let (path, name) = (entry.path(), entry.file_name().to_string_lossy().into_owned());
        let size = size_bytes(&path);
        skep_files::remove(&path).map_err(EngineError::file(format!("remove {}", path.display())))?;
        removed.push((name, size));
    }
    Ok(removed)
}
