//! This node: outside a swarm, or a member of one.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use skep_durable::Database;
use skep_engine::{ApiListeners, Engine, EngineEvents, EngineOptions, read_host_facts};
use skep_image::ImageStore;
use skep_model::{CallPiece, HostFacts, NodeCall, NodeId};
use skep_registry::Registries;
use skep_runtime::{Duplex, Env, Latest};
use skep_transfer::Transfers;
use tokio::sync::mpsc;

use crate::config::directories::Directories;
use crate::config::firewall_mode::firewall_mode;
use crate::config::options::DaemonOptions;
use crate::daemon::reload::Settings;
use crate::error::DaemonError;
use crate::keys::KeyStore;
use crate::member::record::Records;
use crate::member::running::{Departure, Member, MemberSetup};
use crate::membership::leave;
use crate::membership::reconcile;
use crate::state::engine::Alone;
use crate::state::successor::Successor;

/// Calls of managers that may wait for the API. Further callers wait for room.
const CALLS_QUEUED: usize = 64;

/// This node: outside a swarm, or a member of one.
#[derive(Debug)]
pub(crate) struct Node {
    pub(crate) env: Env,
    pub(crate) id: String,
    pub(crate) facts: HostFacts,
    pub(crate) settings: Latest<Settings>,
    pub(crate) directories: Directories,
    pub(crate) records: Records,
    pub(crate) images: ImageStore,
    pub(crate) transfers: Transfers,
    pub(crate) setup: MemberSetup,
    local_state: Mutex<LocalNodeState>,
    /// The engine outside a swarm; none before the first container.
    pub(crate) alone: Mutex<Option<Alone>>,
    /// The program that replaces the daemon on request.
    pub(crate) successor: Successor,
    /// The calls of managers for reports, ports and files, until the API takes them.
    pub(crate) relayed_calls: tokio::sync::Mutex<mpsc::Receiver<(NodeCall, Duplex<CallPiece>)>>,
    /// A reference to this node for background tasks.
    own: Weak<Self>,
    /// Held while the node enters or leaves a swarm, so that only one such change runs at a time.
    pub(crate) changing: tokio::sync::Mutex<()>,
}

/// The node's state with regard to swarms.
#[derive(Clone, Debug, Default)]
pub(crate) enum LocalNodeState {
    #[default]
    Inactive,
    Starting(NodeId),
    Error(NodeId, String),
    /// A member whose keys are locked. Its containers run.
    Locked(NodeId, Arc<Engine>),
    /// A running member. The cell allows taking it out as a whole.
    Active(Arc<Mutex<Option<Member>>>),
}

impl Node {
    /// Opens everything on disk, without starting a member yet.
    pub(crate) fn open(
        options: &DaemonOptions,
        directories: Directories,
        api_listeners: ApiListeners,
        clients: skep_manager::ApiClients,
    ) -> Result<Arc<Self>, DaemonError> {
        let env = Env::real();
        let labels = labels(&options.labels)?;
        // First, because the database tells a new host from an upgraded one.
        let firewall = firewall_mode(options.firewall, &directories)?;
        let database = Database::open(directories.database())?;
        let records = Records::open(&database, &directories)?;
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
            events: EngineEvents::new(),
            api_listeners,
            api_calls,
        };
        let id = records.daemon_id(&format!("{:032x}", env.random().id()))?;
        Ok(Arc::new_cyclic(|own| Self {
            id,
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
            local_state: Mutex::default(),
            alone: Mutex::default(),
            successor,
            relayed_calls: relayed_calls.into(),
            own: Weak::clone(own),
            changing: tokio::sync::Mutex::default(),
        }))
    }

    /// Resumes the membership that is recorded on disk.
    pub(crate) async fn resume(&self) -> Result<(), DaemonError> {
        let _alone = self.changing.lock().await;
        let Some(membership) = self.records.membership()? else {
            if let Err(error) = self.resume_alone().await {
                tracing::error!(%error, "this node's containers cannot be reached");
            }
            return Ok(());
        };
        let Ok(ids) = membership.ids() else { return Ok(()) };
        if membership.leaving {
            return match leave::finish(self).await {
                Ok(()) => Ok(()),
                Err(error) => {
                    self.set_local_state(LocalNodeState::Error(
                        ids.1,
                        format!("could not finish leaving the swarm: {error}"),
                    ));
                    Ok(())
                }
            };
        }
        self.set_local_state(LocalNodeState::Starting(ids.1));
        if self.setup.keys.is_locked() {
            self.wait_locked(ids.1).await;
            return Ok(());
        }
        match Member::start(&self.setup, membership, ids).await {
            Ok(member) => self.enter(member),
            Err(error) => {
                tracing::error!(%error, "this node cannot take part in its swarm");
                self.set_local_state(LocalNodeState::Error(ids.1, error.to_string()));
            }
        }
        Ok(())
    }

    /// Runs only the containers until the node is unlocked.
    async fn wait_locked(&self, id: NodeId) {
        match Engine::open(self.setup.engine.clone()).await {
            Ok(engine) => {
                tracing::warn!(
                    "this node's keys are locked; it takes part in its swarm after \"skep swarm unlock\""
                );
                self.set_local_state(LocalNodeState::Locked(id, engine));
            }
            Err(error) => {
                tracing::error!(%error, "this node's containers cannot be reached");
                self.set_local_state(LocalNodeState::Error(id, format!("the engine: {error}")));
            }
        }
    }

    /// Stops everything except the containers.
    pub(crate) async fn stop(&self, departure: Departure) {
        let _alone = self.changing.lock().await;
        if let LocalNodeState::Locked(_, engine) = self.local_state()
            && let Err(error) = engine.retire().await
        {
            tracing::warn!(%error, "cannot stop the engine");
        }
        if let Some(engine) = self.lone_engine()
            && let Err(error) = engine.retire().await
        {
            tracing::warn!(%error, "cannot stop the engine");
        }
        if let Some(member) = self.take() {
            member.stop(departure).await;
        }
    }

    pub(crate) fn local_state(&self) -> LocalNodeState {
        self.local_state.lock().clone()
    }

    pub(crate) fn set_local_state(&self, local_state: LocalNodeState) {
        *self.local_state.lock() = local_state;
    }

    /// A reference for work that may outlive the node.
    pub(crate) fn own(&self) -> Weak<Self> {
        Weak::clone(&self.own)
    }

    /// Makes the node a member.
    pub(crate) fn enter(&self, mut member: Member) {
        // A clone must know what it is even if it next starts while the original is down.
        if member.membership.is_clone
            && let Err(error) = self.records.keep(&member.membership)
        {
            tracing::warn!(%error, "cannot record that this host is a copy of a manager");
        }
        let following = reconcile::follow(Weak::clone(&self.own), self.env.clone());
        member.following = Some(self.env.spawn("membership", following));
        self.set_local_state(LocalNodeState::Active(Arc::new(Mutex::new(Some(member)))));
    }

    /// Takes the member out, if there is one. The node is then outside a swarm.
    pub(crate) fn take(&self) -> Option<Member> {
        let LocalNodeState::Active(cell) = std::mem::take(&mut *self.local_state.lock()) else { return None };
        let mut cell = cell.lock();
        cell.take()
    }

    /// Calls `read` with the member, if there is one.
    pub(crate) fn member<T>(&self, read: impl FnOnce(&Member) -> T) -> Option<T> {
        let LocalNodeState::Active(cell) = self.local_state() else { return None };
        let cell = cell.lock();
        cell.as_ref().map(read)
    }

    /// Calls `change` with the member, if there is one.
    pub(crate) fn change_member<T>(&self, change: impl FnOnce(&mut Member) -> T) -> Option<T> {
        let LocalNodeState::Active(cell) = self.local_state() else { return None };
        let mut cell = cell.lock();
        cell.as_mut().map(change)
    }

    /// The node's engine, if it runs. Outside a swarm it runs from the first container on.
    pub(crate) fn engine(&self) -> Option<Arc<Engine>> {
        if let LocalNodeState::Locked(_, engine) = self.local_state() {
            return Some(engine);
        }
        self.member(|member| Arc::clone(&member.engine)).or_else(|| self.lone_engine())
    }
}

/// The path of the running program, even if the file was moved.
fn binary() -> Result<PathBuf, DaemonError> {
    let link = PathBuf::from("/proc/self/exe");
    std::fs::read_link(&link).map_err(DaemonError::file("read", &link))
}

/// Splits labels into key and value.
pub(crate) fn labels(texts: &[String]) -> Result<BTreeMap<String, String>, DaemonError> {
    let pair = |text: &String| match text.split_once('=') {
        Some((key, value)) if !key.is_empty() => Ok((key.to_owned(), value.to_owned())),
        _ => Err(DaemonError::Option(format!("'{text}' is not a label: write KEY=VALUE"))),
    };
    texts.iter().map(pair).collect()
}
