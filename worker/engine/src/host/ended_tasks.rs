//! Frees a disk that a task has filled before it ended.

use crate::engine::Engine;
use crate::host::disk_space::DiskSpace;

/// A container with less than this part of the disk is not what has filled it.
const LARGE_PART: u64 = 10;

impl Engine {
    /// Removes the large containers of ended tasks. They would go when their successors have run, but none can start on a full disk.
    pub async fn remove_large_ended_tasks(&self, disk: DiskSpace) {
        for container in self.containers.table.all().into_iter().filter(|container| container.is_spent()) {
            let (id, name) = (&container.info.id, &container.info.name);
            let directory = self.data_root.join("containers").join(id);
            let size =
                self.env.spawn_blocking("size of a container", move || skep_files::size_bytes(&directory));
            let bytes = size.await.unwrap_or_default();
            if bytes < disk.bytes / LARGE_PART {
                continue;
            }
            match self.containers.cleanup.destroy(id, true).await {
                Ok(()) => tracing::warn!(
                    container = name,
                    bytes,
                    "the disk is full, so the container of an ended task was removed"
                ),
                Err(error) => {
                    tracing::warn!(container = name, %error, "cannot remove the container of an ended task")
                }
            }
        }
    }
}
