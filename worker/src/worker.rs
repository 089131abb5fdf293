//! Starts and stops the agent of a worker node.

use std::net::Ipv4Addr;
use std::sync::Arc;

use skep_agent::{Agent, AgentOptions, RestartNotice, StorageError, VolumeWorker};
use skep_durable::Database;
use skep_engine::{Engine, EngineExecutor};
use skep_identity::LiveIdentity;
use skep_model::SwarmView;
use skep_runtime::{Env, Latest, Shutdown, Task};
use thiserror::Error;

use crate::managers::KnownManagers;
use crate::storage::DurableStorage;

/// What a worker needs to run.
#[derive(Debug)]
pub struct WorkerOptions {
    /// Spawns tasks and gives time and random numbers.
    pub env: Env,
    /// The node's container engine.
    pub engine: Arc<Engine>,
    /// Copies and saves its volumes.
    pub volumes: Arc<dyn VolumeWorker>,
    /// The node's database.
    pub database: Database,
    /// The node's certificate, including later renewals.
    pub identity: LiveIdentity,
    /// Addresses of the managers, `host:port`.
    pub managers: Latest<Vec<String>>,
    /// Receives what managers say about this node.
    pub swarm: Latest<Option<SwarmView>>,
    /// The IPv4 address of the node's end of the tunnel to other nodes. If none, the address from which it
    /// connects to managers is used.
    pub data_path: Option<Ipv4Addr>,
}

/// A worker could not be started or stopped.
#[derive(Debug, Error)]
pub enum WorkerError {
    /// The node's stored records cannot be used.
    #[error(transparent)]
    Storage(#[from] StorageError),
}

/// A running worker. Dropping it stops the agent and leaves the containers running.
#[derive(Debug)]
pub struct Worker {
    storage: DurableStorage,
    shutdown: Shutdown,
    agent: Task<()>,
    notice: RestartNotice,
}

impl Worker {
    /// Starts the agent, which resumes the stored tasks and connects to a manager.
    ///
    /// # Errors
    /// If the node's stored records cannot be opened.
    pub fn start(options: WorkerOptions) -> Result<Self, WorkerError> {
        let WorkerOptions { env, engine, volumes, database, identity, managers, swarm, data_path } = options;
        let storage = DurableStorage::open(env.clone(), &database)?;
        let agent = Agent::new(AgentOptions {
            env: env.clone(),
            executor: Arc::new(EngineExecutor::new(engine, data_path)),
            volumes: Some(volumes),
            storage: Arc::new(storage.clone()),
            managers: Arc::new(KnownManagers::new(identity, managers)),
            swarm,
        });
        let shutdown = Shutdown::new();
        let notice = agent.restart_notice();
        let running = agent.run(shutdown.clone());
        let agent = env.spawn("agent", async move {
            if let Err(error) = running.await {
                tracing::error!(%error, "the agent stopped");
            }
        });
        Ok(Self { storage, shutdown, agent, notice })
    }

    /// Stops the agent. Containers keep running.
    pub async fn stop(self) {
        self.shutdown.cancel();
        if let Err(lost) = self.agent.join().await {
            tracing::debug!(%lost, "the agent had already stopped");
        }
    }

    /// Stops the agent, and asks the leader to leave its tasks here until the next one connects.
    pub async fn stop_for_restart(self) {
        self.shutdown.cancel();
        self.notice.send().await;
        if let Err(lost) = self.agent.join().await {
            tracing::debug!(%lost, "the agent had already stopped");
        }
    }

    /// Stops the agent and deletes the stored assignments.
    ///
    /// # Errors
    /// If the disk fails.
    pub async fn leave(self) -> Result<(), WorkerError> {
        let storage = self.storage.clone();
        self.stop().await;
        storage.clear()?;
        Ok(())
    }
}
