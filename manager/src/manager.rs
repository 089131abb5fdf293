//! A running manager: the replicated state together with its network port.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use skep_identity::{IdentityError, LiveIdentity};
use skep_log::Keys as LogKeys;
use skep_model::{ClusterId, NodeCall, NodeId, Transaction, limits};
use skep_raft::{Metrics, OpenError, Options};
use skep_runtime::{Env, Latest, Shutdown, Task};
use thiserror::Error;

use crate::access::autolock::Locking;
use crate::alerts::{Courier, QuorumLookout, Rounds};
use crate::backups::{Vault, keep_saving, keep_verifying};
use crate::ca::Ca;
use crate::consensus::quorum::Quorum;
use crate::consensus::thread::RaftThread;
use crate::consensus::transport::GrpcTransport;
use crate::controlapi::ControlApi;
use crate::core::{BootstrapError, Core};
use crate::grpc::api_clients::ApiClients;
use crate::grpc::backups::AccessServer;
use crate::grpc::ca::CaServer;
use crate::grpc::dispatcher::DispatcherServer;
use crate::grpc::images::ImageDirectoryServer;
use crate::grpc::listener::{self, Services};
use crate::grpc::raft::RaftServer;
use crate::grpc::relay::RelayServer;
use crate::grpc::routes::ProxiesServer;
use crate::relay::OwnCall;
use crate::routes::{Acme, judge_trials, keep_certificates};

/// Time limit for closing the port.
const STOP_TIMEOUT: Duration = Duration::from_secs(5);

/// What a manager needs to start.
#[derive(Debug)]
pub struct ManagerOptions {
    /// Spawns tasks and gives time and random numbers.
    pub env: Env,
    /// The id of its swarm.
    pub cluster: ClusterId,
    pub raft_id: u64,
    /// Its certificate, including later renewals.
    pub identity: LiveIdentity,
    /// The directory for the log and snapshot, used only by this manager.
    pub directory: PathBuf,
    /// The keys that encrypt the log and the snapshot.
    pub keys: LogKeys,
    /// The swarm's epoch. Managers of another epoch are refused.
    pub epoch: u64,
    /// Whether this manager has run before. If so, an empty directory means that its data was lost.
    pub begun: bool,
    /// The address on which it listens for members.
    pub listen: SocketAddr,
}

/// A manager could not be started.
#[derive(Debug, Error)]
pub enum ManagerError {
    /// The log or the snapshot cannot be used.
    #[error(transparent)]
    Raft(#[from] OpenError),
    /// The certificate cannot be used.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// The port for members could not be opened.
    #[error("cannot listen for members on {address}: {source}; choose another with --listen-addr")]
    Listen { address: SocketAddr, source: std::io::Error },
    /// The directory of the log cannot be used.
    #[error("cannot use the directory {}: {source}", directory.display())]
    Directory { directory: PathBuf, source: std::io::Error },
    /// The thread for Raft could not be started.
    #[error("cannot start a thread: {0}")]
    Thread(#[source] std::io::Error),
    /// The first state of the new swarm could not be written.
    #[error(transparent)]
    Bootstrap(#[from] BootstrapError),
}

impl ManagerError {
    /// Whether this manager has lost acknowledged data. Then it may only rejoin as a new member.
    #[must_use]
    pub fn is_loss(&self) -> bool {
        matches!(self, Self::Raft(error) if error.is_loss())
    }
}

/// A running manager with its port. Dropping it stops it.
#[derive(Debug)]
pub struct Manager {
    env: Env,
    core: Core,
    shutdown: Shutdown,
    serving: Task<()>,
    routing: Option<Task<()>>,
    vault: Latest<Option<Arc<dyn Vault>>>,
    saving: Option<Task<()>>,
    alerting: Vec<Task<()>>,
    clients: Latest<Option<ApiClients>>,
}

impl Manager {
    /// Opens the log, joins Raft and starts to serve the port.
    ///
    /// # Errors
    /// If the disk, the certificate or the port cannot be used.
    pub fn start(options: ManagerOptions) -> BoxFuture<'static, Result<Self, ManagerError>> {
        // Boxed, so that the servers are compiled here, and not in each crate that awaits this.
        Box::pin(Self::open(options))
    }

    async fn open(options: ManagerOptions) -> Result<Self, ManagerError> {
        let ManagerOptions { env, cluster, raft_id, identity, directory, keys, epoch, begun, listen } =
            options;
        let listener =
            listener::listen(listen).map_err(|source| ManagerError::Listen { address: listen, source })?;
        let disk = skep_log::RealDisk::open(&directory)
            .map_err(|source| ManagerError::Directory { directory: directory.clone(), source })?;
        let mut options = Options::new(raft_id, Arc::new(disk), keys, cluster.value());
        (options.epoch, options.begun) = (epoch, begun);
        options.timings.max_command_bytes = limits::TRANSACTION_BYTES_MAX;
        options.timings.snapshot_entries = crate::consensus::compaction::ENTRIES_MAX;
        options.spawner = Arc::new(RaftThread::start().map_err(ManagerError::Thread)?);
        let raft_runtime = options.spawner.runtime().unwrap_or_else(tokio::runtime::Handle::current);
        // A connection is served by the thread that opened it. Raft's messages must not wait for others.
        let transport = || Arc::new(GrpcTransport::new(env.clone(), identity.clone()));
        let core = Core::open(env.clone(), options, transport(), transport()).await?;

        let authorizer = core.authorizer(cluster);
        let (vault, clients) = (Latest::new(None), Latest::new(None));
        let services = Services {
            clients: clients.clone(),
            access: AccessServer {
                leader: core.slot().clone(),
                authorizer: authorizer.clone(),
                store: Arc::clone(core.store()),
                vault: vault.clone(),
            },
            dispatcher: DispatcherServer::new(core.slot().clone(), authorizer.clone(), core.quorum()),
            raft: RaftServer::new(&core, authorizer.clone()),
            raft_runtime,
            ca: CaServer::new(Ca::new(env.clone(), core.writer().clone(), core.quorum()), authorizer.clone()),
            relay: RelayServer::new(env.clone(), core.slot().clone(), authorizer.clone()),
            images: ImageDirectoryServer::new(core.slot().clone(), authorizer.clone()),
            proxies: ProxiesServer { leader: core.slot().clone(), authorizer: authorizer.clone() },
        };
        let shutdown = Shutdown::new();
        let serving =
            listener::serve(env.clone(), listener, identity, services, authorizer, shutdown.clone());
        let serving = async move {
            if let Err(error) = serving.await {
                tracing::error!(%error, "the manager's port for members is no longer served");
            }
        };
        let serving = env.spawn("members", serving);
        Ok(Self {
            env,
            core,
            shutdown,
            serving,
            routing: None,
            vault,
            saving: None,
            alerting: Vec::new(),
            clients,
        })
    }

    /// Passes on the connections of the API's clients from now on.
    pub fn pass_on_clients(&self, clients: ApiClients) {
        self.clients.set(Some(clients));
    }

    /// Gets the certificates of routes and judges canaries, whenever this manager leads.
    pub fn look_after_routes(&mut self, acme: Arc<dyn Acme>) {
        let (env, writer, slot) = (self.env.clone(), self.core.writer().clone(), self.core.slot().clone());
        let routing = async move {
            loop {
                slot.until_leading().await;
                let Some(proxies) = slot.dispatcher().map(|dispatcher| dispatcher.proxies()) else {
                    continue;
                };
                tokio::select! {
                    biased;
                    () = slot.until_without(&proxies) => {}
                    () = keep_certificates(&env, &writer, &proxies, &*acme) => {}
                    () = judge_trials(&env, &writer, &proxies) => {}
                }
            }
        };
        self.routing = Some(self.env.spawn("routes", routing));
    }

    /// Gives nodes access to their backups and saves the swarm's state, whenever this manager leads.
    pub fn look_after_backups(&mut self, vault: Arc<dyn Vault>) {
        self.vault.set(Some(Arc::clone(&vault)));
        let (env, writer, slot) = (self.env.clone(), self.core.writer().clone(), self.core.slot().clone());
        let saving = async move {
            loop {
                slot.until_leading().await;
                let Some(term) = slot.dispatcher().map(|dispatcher| dispatcher.proxies()) else { continue };
                tokio::select! {
                                    biased;
                                    () = slot.until_without(&term) => {}
                                    () = keep_saving(&env, &writer, &*vault) => {}
                () = keep_verifying(&env, &writer, &*vault) => {}
                                }
            }
        };
        self.saving = Some(self.env.spawn("backups", saving));
    }

    /// Sends alerts whenever this manager leads, or has no quorum. `file` is for what it has sent without one.
    pub fn look_after_alerts(&mut self, courier: Arc<dyn Courier>, file: PathBuf) {
        let (env, store) = (self.env.clone(), Arc::clone(self.core.store()));
        let (quorum, raft_id) = (self.core.quorum(), self.core.raft().id());
        let lookout = Arc::new(QuorumLookout {
            env: env.clone(),
            quorum,
            store: store.clone(),
            raft_id,
            file,
            last_term: Default::default(),
            awaited_entry: Default::default(),
        });
        let leading = self.core.send_alerts(courier.clone());
        let watching = self.env.spawn("quorum alerts", Rounds { env, store, courier, lookout }.run());
        self.alerting = vec![watching, self.env.spawn("alerts", leading)];
    }

    /// Makes this manager the first member of a new swarm, reachable at `address`, and writes these first
    /// objects.
    ///
    /// # Errors
    /// If it does not become the leader in time, or the objects cannot be written.
    pub async fn bootstrap(&self, address: &str, transaction: Transaction) -> Result<(), ManagerError> {
        Ok(self.core.bootstrap(address, transaction).await?)
    }

    /// The interface for users' requests.
    pub fn control(&self) -> ControlApi {
        self.core.control()
    }

    /// Signs certificates directly, without a connection. This works even if this manager's own certificate
    /// has expired.
    pub fn ca(&self) -> Ca {
        Ca::new(self.env.clone(), self.core.writer().clone(), self.core.quorum())
    }

    /// Access to what this manager knows about the other managers.
    pub fn quorum(&self) -> Quorum {
        self.core.quorum()
    }

    /// How the keys on this manager's disk should be locked. The result keeps the log open, so drop it soon
    /// after the manager stops.
    pub fn locking(&self) -> Locking {
        Locking::new(Arc::clone(self.core.store()), self.core.raft().clone(), self.core.quorum())
    }

    /// The state of Raft on this manager.
    pub fn metrics(&self) -> Metrics {
        self.core.metrics()
    }

    /// How long the planners' rounds have taken since this manager leads; none if it does not.
    pub fn delays(&self) -> Option<skep_plan::Delays> {
        self.core.slot().delays()
    }

    /// Announces a user's call to a node; none if this manager does not lead.
    pub fn call_node(&self, node: NodeId, call: &NodeCall) -> Option<OwnCall> {
        Some(OwnCall(self.core.slot().dispatcher()?.call(node, call.clone())))
    }

    /// Whether this manager is known to have lost acknowledged data from its disk.
    pub fn has_lost_disk(&self) -> bool {
        self.core.raft().has_lost_disk()
    }

    /// Completes once this manager is known to have lost acknowledged data from its disk. It then no longer
    /// takes part in Raft.
    pub fn disk_lost(&self) -> impl Future<Output = ()> + Send + use<> {
        let raft = self.core.raft().clone();
        async move {
            raft.disk_lost().await;
        }
    }

    /// Stops everything. Acknowledged writes are on disk.
    pub async fn stop(self) {
        self.shutdown.cancel();
        drop((self.routing, self.saving, self.alerting));
        self.core.stop().await;
        // The task should end by itself now. If it does not, it is aborted when its handle is dropped.
        if self.env.timeout(STOP_TIMEOUT, self.serving.join()).await.is_err() {
            tracing::warn!("the manager's port for members did not close in time");
        }
    }
}

/// The directory for the log and snapshot of the member with this Raft id. A node that is promoted again gets
/// a new id and thus a new directory.
pub fn raft_directory(root: &Path, raft_id: u64) -> PathBuf {
    root.join(format!("{raft_id:016x}"))
}
