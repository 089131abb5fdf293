//! Measures how much containers have written.

use std::collections::BTreeMap;

use super::view::ContainerFiles;
use crate::error::EngineError;
use crate::volumes::sizes::measured;

impl ContainerFiles {
    /// The size in bytes of what each container has written, by id. Volumes do not count.
    ///
    /// # Errors
    /// If the daemon is shutting down.
    pub async fn sizes(&self) -> Result<BTreeMap<String, u64>, EngineError> {
        let all = self.table.all().into_iter().map(|container| {
            let id = container.info.id.clone();
            let path = self.directories.of(&id).path("upper");
            (id, path)
        });
        measured(all.collect()).await
    }
}
