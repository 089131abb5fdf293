//! Creates directories of the host that a container is going to write to.

use std::path::Path;
use std::sync::Arc;

use super::view::ContainerFiles;
use crate::containers::model::container::Container;
use crate::error::EngineError;

impl ContainerFiles {
    /// Creates those that are missing. They belong to the container's user, who could not write to one of root.
    pub(crate) async fn create_directories(
        self: &Arc<Self>,
        container: &Arc<Container>,
        paths: &[String],
    ) -> Result<(), EngineError> {
        if paths.is_empty() {
            return Ok(());
        }
        let (this, container, mut missing) = (Arc::clone(self), Arc::clone(container), paths.to_vec());
        let created = self.env.spawn_blocking("files", move || {
            missing.retain(|path| Path::new(path).symlink_metadata().is_err());
            if missing.is_empty() {
                return Ok(());
            }
            let (uid, gid) = match container.info.user.as_str() {
                "" => (0, 0),
                user => this.image_files(&container)?.owner(user).map_err(skep_keeper::Error::from)?,
            };
            for path in &missing {
                std::fs::create_dir_all(path)
                    .and_then(|()| std::os::unix::fs::lchown(path, Some(uid), Some(gid)))
                    .map_err(EngineError::file(format!("create {path}")))?;
            }
            Ok(())
        });
        created.await?
    }
}
