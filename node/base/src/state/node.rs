//! This node: outside a swarm, or a member of one.

use std::path::PathBuf;
use std::sync::{Arc, Weak};

use skep_durable::Database;
use skep_engine::{ApiListeners, EngineEvents, EngineOptions, read_host_facts};
use skep_image::ImageStore;
use skep_logstore::LogStore;
use skep_model::{CallPiece, HostFacts, NodeCall};
use skep_registry::Registries;
use skep_runtime::{Duplex, Env, Latest};
use skep_transfer::Transfers;
use tokio::sync::mpsc;

use super::engine::NodeEngine;
use super::local::LocalState;
use super::records::NodeRecords;
use super::successor::Successor;
use crate::config::directories::Directories;
use crate::config::firewall_mode::firewall_mode;
use crate::config::options::{DaemonOptions, Settings, labels};
use crate::error::DaemonError;
use crate::keys::KeyStore;
use crate::member::running::{Departure, Member, MemberSetup};

/// Calls of managers that may wait for the API. Further callers wait for room.
const CALLS_QUEUED: usize = 64;

/// The calls that managers have relayed to this node.
pub type RelayedCalls = Arc<tokio::sync::Mutex<mpsc::Receiver<(NodeCall, Duplex<CallPiece>)>>>;

/// This node: outside a swarm, or a member of one.
#[derive(Debug)]
pub struct Node {
    pub env: Env,
    pub id: String,
    pub facts: HostFacts,
    pub settings: Latest<Settings>,
    pub directories: Directories,
    pub records: NodeRecords,
    pub images: ImageStore,
    pub transfers: Transfers,
    pub setup: MemberSetup,
    pub state: Arc<LocalState>,
    pub engine: Arc<NodeEngine>,
    /// The program that replaces the daemon on request.
    pub successor: Successor,
    /// The calls of managers for reports, ports and files, until the API takes them.
    pub relayed_calls: RelayedCalls,
    /// A reference to this node for background tasks.
    own: Weak<Self>,
}

impl Node {
    /// Opens everything on disk, without starting a member yet.
    pub fn open(
        options: &DaemonOptions,
        directories: Directories,
        api_listeners: ApiListeners,
        clients: skep_manager::ApiClients,
    ) -> Result<Arc<Self>, DaemonError> {
        let env = Env::real();
        let labels = labels(&options.labels)?;
        // First, because the database tells a new host from an upgraded one.
        let firewall = firewall_mode(options.firewall, &directories)?;
        let database = Database::open_with(&directories.database(), Some(directories.database_copy()))?;
        let records = NodeRecords::open(&database, &directories)?;
        let keys = KeyStore::open(directories.keys(), env.clone());
        let keys = keys.map_err(|error| DaemonError::Keys(error.into()))?;
        let binary = binary()?;
        let successor = Successor::new(binary.clone());
        let proxy = crate::proxy::ProxySetup::new(directories.proxy(), binary.clone());
        let images = ImageStore::open_with(&directories.images(), Some(binary.clone()))?;
        let images_changed = Latest::new(0);
        let changes = images_changed.clone();
        images.on_change(move || changes.update(|count| *count += 1));
        let registries = Registries::new(options.registries.clone())?;
        let transfers = Transfers::new(images.clone(), registries, options.transfers);
        let (api_calls, relayed_calls) = mpsc::channel(CALLS_QUEUED);
        let engine = EngineOptions {
            env: env.clone(),
            transfers: transfers.clone(),
            data_root: directories.data_root.clone(),
            exec_root: directories.exec_root.clone(),
            binary,
            instance: directories.instance(),
            labels: Latest::new(labels),
            database: database.clone(),
            generic: options.generic.clone(),
            cdi_directories: options.cdi_directories.clone(),
            firewall,
            default_ulimits: options.default_ulimits.clone(),
            kept_logs: Arc::new(LogStore::new(directories.logs(), options.log_limits)),
            events: EngineEvents::new(),
            api_listeners,
            api_calls,
        };
        let id = records.daemon_id(&format!("{:032x}", env.random().id()))?;
        let state = Arc::<LocalState>::default();
        Ok(Arc::new_cyclic(|own| Self {
            id,
            engine: Arc::new(NodeEngine::new(engine.clone(), Arc::clone(&state))),
            facts: read_host_facts(),
            settings: Latest::new(options.into()),
            setup: MemberSetup {
                engine,
                database,
                raft: directories.raft(),
                keys,
                images_changed,
                proxy,
                clients,
            },
            env,
            directories,
            records,
            images,
            transfers,
            state,
            successor,
            relayed_calls: Arc::new(relayed_calls.into()),
            own: Weak::clone(own),
        }))
    }

    /// Stops everything except the containers.
    pub async fn stop(&self, departure: Departure) {
        let _alone = self.state.changing.lock().await;
        if let Some(member) = self.take_member() {
            member.stop(departure).await;
        } else if let Some(engine) = self.engine.running()
            && let Err(error) = engine.retire().await
        {
            tracing::warn!(%error, "cannot stop the engine");
        }
    }

    /// Takes the member out with its engine, if there is one. The node is then outside a swarm.
    pub(crate) fn take_member(&self) -> Option<Member> {
        self.state.take().inspect(|_| self.engine.withdraw())
    }

    /// A reference for work that may outlive the node.
    pub(crate) fn own(&self) -> Weak<Self> {
        Weak::clone(&self.own)
    }
}

/// The path of the running program, even if the file was moved.
fn binary() -> Result<PathBuf, DaemonError> {
    let link = PathBuf::from("/proc/self/exe");
    std::fs::read_link(&link).map_err(DaemonError::file("read", &link))
}
