//! The parts that manage this node's containers, and how they are connected.

use std::sync::Arc;

use skep_keeper::protocol::Record;
use skep_runtime::Task;

use super::adopt::Adoption;
use super::api_socket::ApiSocket;
use super::cgroups::quota::QuotaGroups;
use super::cgroups::usage::UsageMeter;
use super::creation::factory::ContainerFactory;
use super::creation::launch::Launcher;
use super::creation::mount_sources::MountSources;
use super::dependencies::Dependencies;
use super::exec::console::Consoles;
use super::exec::run_program::ContainerExec;
use super::files::commit::ContainerCommits;
use super::files::view::ContainerFiles;
use super::health_check::HealthChecks;
use super::lifecycle::cleanup::Cleanup;
use super::lifecycle::exits;
use super::lifecycle::process::ProcessControl;
use super::logs::read::ContainerLogs;
use super::secrets::Contents;
use super::standalone::connect::StandaloneNetworks;
use super::standalone::create::StandaloneContainers;
use super::store::directory::Directories;
use super::store::records::ContainerStore;
use super::store::table::ContainerTable;
use crate::error::EngineError;
use crate::keeper::client::Keeper;
use crate::networks::Links;

/// The containers of this node: one part for each thing that is done with them.
#[derive(Debug)]
pub struct Containers {
    pub store: Arc<ContainerStore>,
    pub meter: Arc<UsageMeter>,
    pub logs: Arc<ContainerLogs>,
    pub exec: Arc<ContainerExec>,
    pub consoles: Arc<Consoles>,
    pub processes: Arc<ProcessControl>,
    pub files: Arc<ContainerFiles>,
    pub commits: Arc<ContainerCommits>,
    pub connections: Arc<StandaloneNetworks>,
    pub standalone: Arc<StandaloneContainers>,
    pub(crate) factory: Arc<ContainerFactory>,
    pub(crate) launcher: Arc<Launcher>,
    pub(crate) cleanup: Arc<Cleanup>,
    pub(crate) table: Arc<ContainerTable>,
    pub(crate) keeper: Arc<Keeper>,
    pub(crate) links: Arc<Links>,
    pub(crate) directories: Arc<Directories>,
    pub(crate) contents: Arc<Contents>,
    pub(crate) api_socket: Arc<ApiSocket>,
    _following_host: Task<()>,
}

impl Containers {
    /// Takes over the containers that exist, and their network. `records` are those of the keeper.
    pub(crate) async fn open(shared: Dependencies, records: &[Record]) -> Result<Arc<Self>, EngineError> {
        let mount_sources = MountSources::new(&shared);
        let quota_groups = QuotaGroups::new(&shared);
        let meter = UsageMeter::new(&shared, &quota_groups);
        let logs = ContainerLogs::new(&shared);
        let exec = ContainerExec::new(&shared);
        let consoles = Consoles::new(&shared);
        let health_checks = HealthChecks::new(&shared, &exec, &meter);
        let processes = ProcessControl::new(&shared, &logs, &exec, &consoles, &health_checks);
        let cleanup = Cleanup::new(&shared, &quota_groups, &logs);
        let factory = ContainerFactory::new(&shared);
        let launcher = Launcher::new(&shared, &mount_sources, &quota_groups, &cleanup);
        let files = ContainerFiles::new(&shared, &mount_sources);
        let commits = ContainerCommits::new(&shared, &processes);
        let connections = StandaloneNetworks::new(&shared);
        let standalone =
            StandaloneContainers::new(&shared, &processes, &cleanup, &factory, &launcher, &connections);
        let adoption = Adoption::new(&shared, &logs, &health_checks, &cleanup, &commits);
        adoption.adopt(records).await?;
        exits::start(&cleanup, Arc::clone(&shared.keeper)).map_err(EngineError::file("start a thread"))?;
        let (env, renewing) = (shared.env.clone(), Arc::clone(&launcher));
        let renew = async move { env.spawn_blocking("apparmor", move || renewing.apparmor.renew()).await };
        shared.env.spawn("apparmor", renew).detach();
        let following_host = shared.env.spawn("resolv.conf", Arc::clone(&launcher.etc_files).follow_host());
        let Dependencies { store, table, keeper, links, directories, contents, api_socket, .. } = shared;
        Ok(Arc::new(Self {
            store,
            meter,
            logs,
            exec,
            consoles,
            processes,
            files,
            commits,
            connections,
            standalone,
            factory,
            launcher,
            cleanup,
            table,
            keeper,
            links,
            directories,
            contents,
            api_socket,
            _following_host: following_host,
        }))
    }
}
