//! What the parts of [`Containers`](super::Containers) are made from. Each keeps only what it uses.

use std::path::PathBuf;
use std::sync::Arc;

use skep_keeper::protocol::Record;
use skep_logstore::LogStore;
use skep_model::Ulimit;
use skep_runtime::Env;

use super::api_socket::ApiSocket;
use super::secrets::Contents;
use super::store::directory::Directories;
use super::store::records::ContainerStore;
use super::store::restart_queue::RestartQueue;
use super::store::table::ContainerTable;
use crate::error::EngineError;
use crate::host::cdi::CdiStore;
use crate::images::Images;
use crate::keeper::client::{Keeper, KeeperOptions};
use crate::keeper::descriptors::KeeperStore;
use crate::networks::{Links, Networks};
use crate::options::EngineOptions;
use crate::volumes::Volumes;

/// The rest of the engine, and the state that several parts share.
pub(crate) struct Dependencies {
    pub(super) env: Env,
    pub(super) images: Arc<Images>,
    pub(super) volumes: Arc<Volumes>,
    pub(super) networks: Arc<Networks>,
    pub(super) table: Arc<ContainerTable>,
    pub(super) keeper: Arc<Keeper>,
    pub(super) links: Arc<Links>,
    pub(super) directories: Arc<Directories>,
    pub(super) kept_logs: Arc<LogStore>,
    pub(super) contents: Arc<Contents>,
    pub(super) api_socket: Arc<ApiSocket>,
    pub(super) data_root: PathBuf,
    pub(super) cgroup_parent: String,
    pub(super) cdi: Arc<CdiStore>,
    pub(super) default_ulimits: Vec<Ulimit>,
    pub(super) restarts: Arc<RestartQueue>,
    pub(super) store: Arc<ContainerStore>,
}

impl Dependencies {
    /// Connects to the keeper, or starts it. Also returns the keeper's records of its containers.
    pub(crate) async fn open(
        options: &EngineOptions,
        table: Arc<ContainerTable>,
        images: Arc<Images>,
        volumes: Arc<Volumes>,
        networks: Arc<Networks>,
    ) -> Result<(Self, Vec<Record>), EngineError> {
        let EngineOptions { env, data_root, exec_root, .. } = options;
        std::fs::create_dir_all(exec_root)
            .map_err(EngineError::file(format!("create {}", exec_root.display())))?;
        let cgroup_parent = format!("skep/{}", options.instance);
        let (binary, directory) = (options.binary.clone(), exec_root.clone());
        let keeper =
            Keeper::open(KeeperOptions { binary, directory, cgroup_parent: cgroup_parent.clone() }).await?;
        let records = keeper.call(|client| client.list()).await?;
        let descriptors = || KeeperStore { keeper: Arc::clone(&keeper) };
        let links =
            Links::open(env, exec_root.join("network"), Arc::new(descriptors()), options.firewall).await?;
        let directories = Arc::new(Directories::open(data_root.join("containers"))?);
        let shared = Self {
            store: ContainerStore::new(
                env.clone(),
                options.events.clone(),
                table.clone(),
                directories.clone(),
            ),
            env: env.clone(),
            images,
            volumes,
            networks,
            table,
            links: Arc::new(links),
            directories,
            kept_logs: options.kept_logs.clone(),
            contents: Arc::new(Contents::new(exec_root.join("contents"))),
            api_socket: Arc::new(ApiSocket::new(exec_root, descriptors(), options.api_listeners.clone())),
            keeper,
            data_root: data_root.clone(),
            cgroup_parent,
            cdi: Arc::new(CdiStore::new(options.cdi_directories.clone())),
            default_ulimits: options.default_ulimits.clone(),
            restarts: Arc::default(),
        };
        Ok((shared, records))
    }
}
