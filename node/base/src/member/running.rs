//! The parts of a swarm member: engine, manager and worker, started and stopped together.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::sync::{Arc, Weak};

use skep_data::{DataWorker, Links, SwarmVault};
use skep_engine::{Engine, EngineError, EngineOptions, SwarmImages};
use skep_identity::{IdentityError, LiveIdentity};
use skep_manager::ca::client;
use skep_manager::{Contacts, Manager, ManagerError, ManagerOptions, raft_directory};
use skep_model::{ClusterId, NodeId, SwarmView, deadlines};
use skep_runtime::{Env, Latest, Task};
use skep_worker::{Worker, WorkerError, WorkerOptions};
use thiserror::Error;

use super::address;
use super::attachments::MemberAttachments;
use super::courier::AlertCourier;
use super::record::Membership;
use crate::acme::AcmeClient;
use crate::keys::{self, KeyError, KeyStore};
use crate::proxy::ProxySetup;

/// Why a member of a swarm could not be started.
#[derive(Debug, Error)]
pub(crate) enum MemberError {
    #[error("the engine: {0}")]
    Engine(#[from] EngineError),
    #[error("the manager: {0}")]
    Manager(#[from] ManagerError),
    #[error("the worker: {0}")]
    Worker(#[from] WorkerError),
    #[error(transparent)]
    Keys(#[from] KeyError),
    #[error("the certificate: {0}")]
    Identity(#[from] IdentityError),
}

/// Everything that runs on a node while it is a member of a swarm.
#[derive(Debug)]
pub struct Member {
    pub membership: Membership,
    pub(crate) cluster: ClusterId,
    pub node: NodeId,
    pub identity: LiveIdentity,
    pub engine: Arc<Engine>,
    /// None on a worker.
    pub manager: Option<Manager>,
    /// The address of its end of the tunnel to other nodes; none means the address from which it calls
    /// managers.
    pub data_path: Option<Ipv4Addr>,
    /// The managers' addresses.
    pub managers: Latest<Vec<String>>,
    /// What the managers want of this node.
    pub swarm: Latest<Option<SwarmView>>,
    /// Carries out what the managers want of this node.
    pub(crate) following: Option<Task<()>>,
    /// Held while a container's addresses are requested and recorded.
    noting: Arc<tokio::sync::Mutex<()>>,
    /// Tells managers which addresses containers use.
    attaching: Option<Task<()>>,
    /// Starts standalone containers again.
    restarting: Option<Task<()>>,
    /// Keeps a manager's keys locked or unlocked as the swarm requires.
    locking: Option<Task<()>>,
    /// Tells managers which images this node has, and sends them to other nodes.
    sharing: Option<Task<()>>,
    /// Gets images from other nodes, while this node shares its own.
    pub(crate) swarm_images: Option<Weak<dyn SwarmImages>>,
    /// Pulls the images of scheduled jobs.
    pub(crate) pulling: Option<Task<()>>,
    /// Keeps the node's proxy up to date.
    pub(crate) routing: Option<Task<()>>,
    /// None after managers have removed this node.
    pub(crate) worker: Option<Worker>,
    /// Whether managers have removed this node.
    pub removed: bool,
    pub(crate) env: Env,
}

/// What the swarm is told when a member stops.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Departure {
    /// That the daemon will be back, so the node keeps its tasks for [`deadlines::RESTART_GRACE`].
    Restart,
    /// Nothing: the node is down when it has missed its heartbeats.
    Unannounced,
}

/// What is needed to start a member.
#[derive(Clone, Debug)]
pub struct MemberSetup {
    pub engine: EngineOptions,
    pub(crate) database: skep_durable::Database,
    pub(crate) raft: PathBuf,
    pub(crate) keys: KeyStore,
    /// Changes with each change to the node's images.
    pub(crate) images_changed: Latest<u64>,
    pub proxy: ProxySetup,
    /// Takes the clients of the API that come to the managers' port.
    pub(crate) clients: skep_manager::ApiClients,
}

impl Member {
    /// Starts a member from the state on disk, or one that has just joined.
    pub(crate) async fn start(
        setup: &MemberSetup,
        engine: Arc<Engine>,
        membership: Membership,
        ids: (ClusterId, NodeId),
    ) -> Result<Self, MemberError> {
        let identity = LiveIdentity::new(membership.identity(&setup.keys.secrets()?))?;
        let mut membership = membership;
        membership.is_clone |= runs_elsewhere(&setup.engine.env, &membership, &identity, ids.1).await;
        let manager = match membership.manages() {
            Some(_) => started_or_lost(&mut membership, ids.0, &identity, setup).await?,
            None => None,
        };
        Self::assemble(setup, membership, ids, engine, identity, manager)
    }

    /// Creates the member from a running engine and manager, and starts its worker.
    pub(crate) fn assemble(
        setup: &MemberSetup,
        membership: Membership,
        ids: (ClusterId, NodeId),
        engine: Arc<Engine>,
        identity: LiveIdentity,
        manager: Option<Manager>,
    ) -> Result<Self, MemberError> {
        let env = setup.engine.env.clone();
        let managers = Latest::new(reached(&membership));
        let swarm = Latest::new(None);
        let data_path = data_path(&membership);
        let links = Links {
            env: env.clone(),
            cluster: ids.0,
            identity: identity.clone(),
            managers: managers.clone(),
        };
        let hostname = skep_engine::read_host_facts().hostname;
        let volumes = DataWorker::new(links, engine.volume_data(), Arc::clone(&engine.images), hostname);
        let worker = Worker::start(WorkerOptions {
            volumes: Arc::clone(&volumes) as _,
            env: env.clone(),
            engine: Arc::clone(&engine),
            database: setup.database.clone(),
            identity: identity.clone(),
            managers: managers.clone(),
            swarm: swarm.clone(),
            data_path,
        })?;
        let (following, attaching, restarting, locking, sharing) = (None, None, None, None, None);
        let mut member = Self {
            membership,
            cluster: ids.0,
            node: ids.1,
            identity,
            engine,
            manager,
            data_path,
            managers,
            swarm,
            following,
            noting: Arc::default(),
            attaching,
            restarting,
            locking,
            sharing,
            swarm_images: None,
            pulling: None,
            routing: None,
            worker: Some(worker),
            removed: false,
            env,
        };
        member.follow_lock(&setup.keys);
        member.sharing = member.share_images(setup, &volumes);
        member.look_after_backups(setup);
        member.prefetch_job_images();
        member.routing = Some(member.follow_routes(setup.proxy.clone()));
        let keeping = member.attachments().keep(member.env.clone());
        member.attaching = Some(member.env.spawn("attachments", keeping));
        let restarting =
            Arc::clone(&member.engine.containers.standalone).keep_restarting(Arc::new(member.attachments()));
        member.restarting = Some(member.env.spawn("restarts", restarting));
        Ok(member)
    }

    /// The managers that this node can ask.
    pub fn contacts(&self) -> Contacts {
        Contacts::new(self.identity.clone(), self.managers.get())
    }

    /// How its standalone containers get addresses on swarm networks.
    pub fn attachments(&self) -> MemberAttachments {
        MemberAttachments {
            identity: self.identity.clone(),
            managers: self.managers.clone(),
            engine: Arc::clone(&self.engine),
            noting: Arc::clone(&self.noting),
        }
    }

    /// Keeps the keys locked or unlocked as the swarm requires, while this member is a manager.
    pub(crate) fn follow_lock(&mut self, keys: &KeyStore) {
        let locking = self.manager.as_ref().map(Manager::locking);
        let follow =
            |locking| self.env.spawn("locking", keys::follow(keys.clone(), locking, self.env.clone()));
        self.locking = locking.map(follow);
    }

    /// Gives the manager, if there is one, what it needs for backups.
    pub(crate) fn look_after_backups(&mut self, setup: &MemberSetup) {
        let Some(manager) = &mut self.manager else { return };
        manager.look_after_backups(Arc::new(SwarmVault {
            env: self.env.clone(),
            hostname: skep_engine::read_host_facts().hostname,
            images: setup.engine.transfers.images().clone(),
            others: self.swarm_images.clone(),
            scratch: setup.engine.data_root.join("images/saving"),
        }));
    }

    /// Whether its manager has lost data that it had acknowledged.
    pub(crate) fn lost_its_disk(&self) -> bool {
        self.manager.as_ref().is_some_and(Manager::has_lost_disk)
    }

    /// Stops the member; the containers keep running. The worker is first, so that a leader still stores the notice
    /// of its own restart.
    pub(crate) async fn stop(self, departure: Departure) {
        drop((self.following, self.attaching, self.restarting, self.locking, self.sharing, self.routing));
        drop(self.pulling);
        self.engine.images.set_swarm_images(None);
        let worker = self.worker;
        let stopping = async move {
            match (worker, departure) {
                (Some(worker), Departure::Restart) => worker.stop_for_restart().await,
                (Some(worker), Departure::Unannounced) => worker.stop().await,
                (None, _) => {}
            }
        };
        if self.env.timeout(deadlines::AGENT_STOPPED, stopping).await.is_err() {
            tracing::warn!("the agent did not stop in time");
        }
        if let Some(manager) = self.manager {
            manager.stop().await;
        }
        if let Err(error) = self.engine.retire().await {
            tracing::warn!(%error, "cannot stop the engine");
        }
    }

    /// Stops the member, and removes what belongs to the swarm. Returns the engine if it has other containers.
    pub(crate) async fn leave(self) -> Result<Option<Arc<Engine>>, MemberError> {
        drop((self.following, self.attaching, self.restarting, self.locking, self.sharing, self.routing));
        drop(self.pulling);
        self.engine.images.set_swarm_images(None);
        let left = match self.worker {
            Some(worker) => worker.leave().await,
            None => Ok(()),
        };
        let used = self.engine.leave_swarm().await;
        if let Some(manager) = self.manager {
            manager.stop().await;
        }
        left?;
        Ok(used?.then_some(self.engine))
    }
}

/// The addresses at which this node's agent contacts managers. Its own manager comes first, through the
/// loopback address, which works even if the node's address changes.
pub(crate) fn reached(membership: &Membership) -> Vec<String> {
    let own = membership.manages().map(|_| local(membership.listen).to_string());
    let is_other = |address: &&String| membership.is_clone || **address != membership.advertise.to_string();
    let others = membership.managers.iter().filter(is_other);
    own.into_iter().chain(others.cloned()).collect()
}

/// Whether another host answers as this manager at its advertised address. Two of them would break Raft, run each task
/// twice, and prune each other's backups.
async fn runs_elsewhere(env: &Env, membership: &Membership, identity: &LiveIdentity, node: NodeId) -> bool {
    let advertised = membership.advertise;
    if membership.manages().is_none()
        || !address::is_foreign(&advertised.ip().to_string(), &address::of_host())
    {
        return false;
    }
    let asked = client::answers_as(identity, node, advertised.to_string());
    let answers = env.timeout(deadlines::ORIGINAL_ANSWERS, asked).await.unwrap_or(false);
    if answers {
        tracing::error!(
            "this host is a copy of the manager at {advertised}, so its own manager is not started"
        );
    }
    answers
}

/// The interface that the operator named may have a new address since the last run. Other nodes learn it in
/// the next session.
fn data_path(membership: &Membership) -> Option<Ipv4Addr> {
    let (text, host) = (&membership.data_path, address::of_host());
    let found = match !membership.data_path_translated && address::is_foreign(text, &host) {
        true => Err(format!("this host no longer has the address {text}")),
        false => address::data_path(text, &host),
    };
    found.unwrap_or_else(|reason| {
        tracing::warn!(reason, "using this node's advertised address for the tunnel to other nodes instead");
        None
    })
}

fn local(listen: SocketAddr) -> SocketAddr {
    if listen.ip().is_unspecified() { (Ipv4Addr::LOCALHOST, listen.port()).into() } else { listen }
}

/// Starts the manager. If it has lost acknowledged data and there are other managers, marks it as lost, so
/// that it joins again as a new one.
async fn started_or_lost(
    membership: &mut Membership,
    cluster: ClusterId,
    identity: &LiveIdentity,
    setup: &MemberSetup,
) -> Result<Option<Manager>, MemberError> {
    match start_manager(&setup.engine.env, cluster, membership, identity, setup).await {
        Err(MemberError::Manager(error)) if error.is_loss() && membership.has_others() => {
            tracing::error!(%error, "this manager has lost acknowledged data: it joins again as a new manager");
            membership.lost = true;
            Ok(None)
        }
        started => started.map(Some),
    }
}

/// Starts the manager of a member.
pub(crate) async fn start_manager(
    env: &Env,
    cluster: ClusterId,
    membership: &Membership,
    identity: &LiveIdentity,
    setup: &MemberSetup,
) -> Result<Manager, MemberError> {
    let raft_id = membership.raft_id.unwrap_or_default();
    let started = Manager::start(ManagerOptions {
        env: env.clone(),
        cluster,
        raft_id,
        identity: identity.clone(),
        directory: raft_directory(&setup.raft, raft_id),
        keys: setup.keys.secrets()?.log_keys(),
        epoch: membership.epoch,
        begun: membership.begun,
        listen: membership.listen,
    });
    let mut manager = started.await?;
    manager.pass_on_clients(setup.clients.clone());
    manager.look_after_routes(Arc::new(AcmeClient::new(env.clone())));
    manager.look_after_alerts(Arc::new(AlertCourier(env.clone())), setup.raft.join("quorum-alerts"));
    Ok(manager)
}
