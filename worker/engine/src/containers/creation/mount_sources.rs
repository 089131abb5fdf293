//! Creates the volumes, sockets and directories that a container mounts.

use std::fs::DirBuilder;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;
use std::sync::Arc;

use crate::containers::api_socket::ApiSocket;
use crate::containers::dependencies::Dependencies;
use crate::containers::model::container::ContainerInfo;
use crate::containers::store::table::ContainerTable;
use crate::error::EngineError;
use crate::volumes::Volumes;

/// Creates what a container mounts, where that is the engine's job.
#[derive(Debug)]
pub(crate) struct MountSources {
    volumes: Arc<Volumes>,
    table: Arc<ContainerTable>,
    api_socket: Arc<ApiSocket>,
}

impl MountSources {
    pub(crate) fn new(shared: &Dependencies) -> Arc<Self> {
        Arc::new(Self {
            volumes: shared.volumes.clone(),
            table: shared.table.clone(),
            api_socket: shared.api_socket.clone(),
        })
    }

    /// Creates what a container mounts, as far as that is the engine's job and it is missing. Blocks.
    pub(crate) fn prepare(&self, info: &ContainerInfo) -> Result<(), EngineError> {
        let mut mounts = info.mounts.clone();
        if self.table.get(&info.id).is_some_and(|container| container.is_spent()) {
            // A volume that has moved away must not come back empty.
            mounts.retain(|mount| self.volumes.get(&mount.name).is_some());
        }
        self.volumes.reopen(&mounts)?;
        let sources: Vec<&str> = info.mounts.iter().map(|mount| mount.source.as_str()).collect();
        self.api_socket.reopen(&sources)?;
        let created = info.mounts.iter().filter(|mount| mount.created).map(|mount| Path::new(&mount.source));
        created.filter(|source| !source.exists()).try_for_each(create_directory)
    }
}

pub(crate) fn create_directory(path: &Path) -> Result<(), EngineError> {
    let created = DirBuilder::new().recursive(true).mode(0o755).create(path);
    created.map_err(EngineError::file(format!("create {}", path.display())))
}
