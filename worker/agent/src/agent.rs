//! The agent's main loop: it resumes the stored tasks, then keeps a session with a manager and reconnects
//! when it ends.

use std::sync::Arc;
use std::time::Duration;

use skep_executor::{Executor, VolumeWorker};
use skep_model::{SwarmView, deadlines};
use skep_runtime::{Backoff, Env, Latest, Shutdown};

use crate::contact::Contact;
use crate::disk::WatchedDisk;
use crate::manager::{Manager, Managers, SessionError};
use crate::reporter::Outbox;
use crate::restart_notice::RestartNotice;
use crate::session;
use crate::storage::{StorageError, TaskStorage};
use crate::table_writer::TableWriter;
use crate::task_context::TaskContext;
use crate::tasks::Tasks;
use crate::writers::Stopping;

/// Delay before the first reconnect after a failed session (as in Swarm's agent).
const RECONNECT_FIRST: Duration = Duration::from_millis(100);

/// What an agent needs to run.
pub struct AgentOptions {
    /// Spawns tasks and gives time and random numbers.
    pub env: Env,
    /// Runs the containers and the network of this machine.
    pub executor: Arc<dyn Executor>,
    /// Copies and saves the machine's volumes; none if it has none.
    pub volumes: Option<Arc<dyn VolumeWorker>>,
    /// Storage for assignments on the node's disk.
    pub storage: Arc<dyn TaskStorage>,
    /// The swarm's managers.
    pub managers: Arc<dyn Managers>,
    /// Receives what managers say about this node; none while there is no session.
    pub swarm: Latest<Option<SwarmView>>,
}

impl std::fmt::Debug for AgentOptions {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("AgentOptions").finish_non_exhaustive()
    }
}

/// Runs the tasks that managers assign to this node.
pub struct Agent {
    options: AgentOptions,
    current: Latest<Option<Arc<dyn Manager>>>,
}

impl std::fmt::Debug for Agent {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Agent").finish_non_exhaustive()
    }
}

impl Agent {
    /// Creates an agent. It does nothing until [`Self::run`].
    pub fn new(options: AgentOptions) -> Self {
        Self { options, current: Latest::new(None) }
    }

    /// What to send if this agent is stopped for a restart.
    pub fn restart_notice(&self) -> RestartNotice {
        RestartNotice {
            env: self.options.env.clone(),
            executor: Arc::clone(&self.options.executor),
            managers: Arc::clone(&self.options.managers),
            current: self.current.clone(),
            swarm: self.options.swarm.clone(),
        }
    }

    /// Resumes the tasks stored on disk, then follows the managers' assignments until `shutdown`. Containers
    /// keep running afterwards.
    ///
    /// # Errors
    /// If the stored tasks cannot be read.
    pub async fn run(self, shutdown: Shutdown) -> Result<(), StorageError> {
        let AgentOptions { env, executor, volumes, storage, managers, swarm } = self.options;
        let storage = WatchedDisk::new(storage);
        let checkup = Latest::new(None);
        let tables = TableWriter::new();
        let writing = tables.clone().write(env.clone(), storage.clone());
        let _writing = env.spawn("endpoint tables", writing);
        let shared = TaskContext {
            env,
            executor,
            storage,
            outbox: Outbox::new(),
            contact: Contact::new(),
            swarm,
            tables,
            checkup,
            stopping: Stopping::new(),
            orders: Latest::new(Default::default()),
        };
        let mut tasks = Tasks::new(shared.clone());
        resume(&shared, &mut tasks).await?;
        tokio::select! {
            biased;
            () = shutdown.cancelled() => {}
            () = keep_session(&shared, &*managers, &self.current, &mut tasks) => {}
            () = crate::volume_orders::follow(&shared, volumes) => {}
            () = shared.storage.watch(&shared.env) => {}
        }
        shared.tables.settle(&shared.env).await;
        Ok(())
    }
}

/// Restores the network and the tasks from disk, whether or not a manager can be reached.
async fn resume(shared: &TaskContext, tasks: &mut Tasks) -> Result<(), StorageError> {
    let mut stored = shared.storage.load().await?;
    if let Some(table) = stored.endpoints {
        match shared.executor.apply_endpoints(&table).await {
            Ok(()) => shared.outbox.applied(table.version, true),
            Err(error) => tracing::error!(%error, "the last known network configuration cannot be restored"),
        }
    }
    // Tasks that have to stop come first, so that those that start know of them.
    stored.tasks.sort_by_key(|(assignment, _)| assignment.desired <= skep_model::TaskState::Complete);
    for (assignment, ended) in stored.tasks {
        tasks.assign(assignment, ended);
    }
    Ok(())
}

async fn keep_session(
    shared: &TaskContext,
    managers: &dyn Managers,
    current: &Latest<Option<Arc<dyn Manager>>>,
    tasks: &mut Tasks,
) {
    let mut backoff = Backoff::new(RECONNECT_FIRST, deadlines::RECONNECT_LONGEST);
    loop {
        let began = shared.env.now();
        let error = match managers.pick().await {
            Ok(manager) => {
                current.set(Some(Arc::clone(&manager)));
                stay_with(shared, manager, tasks).await
            }
            Err(error) => error,
        };
        current.set(None);
        match &error {
            SessionError::Refused(_) => {
                shared.contact.refused();
                tracing::error!(%error, "no session with a manager");
            }
            SessionError::Unreachable(_)
            | SessionError::Elsewhere(_)
            | SessionError::Busy
            | SessionError::NoSession(_)
            | SessionError::Executor(_)
            | SessionError::DescriptionChanged => tracing::info!(%error, "session ended"),
        }
        // Tell readers once that the last known state is no longer kept up to date.
        if shared.swarm.get().is_some() {
            shared.swarm.set(None);
        }
        if shared.env.now().since(began) > deadlines::RECONNECT_LONGEST {
            backoff.reset();
        }
        let wait = match &error {
            SessionError::Elsewhere(leader) => {
                managers.note_leader(leader);
                // Spread over time, as all nodes come at once when the leader has changed.
                RECONNECT_FIRST.mul_f64(shared.env.random().fraction())
            }
            _ => backoff.next_random_wait(shared.env.random().fraction()),
        };
        shared.env.sleep(wait).await;
    }
}

/// Runs sessions with one manager until it fails. A change of this node's description is no reason to try another
/// manager: that one may be down, and the node would miss its heartbeats while it waits.
async fn stay_with(shared: &TaskContext, manager: Arc<dyn Manager>, tasks: &mut Tasks) -> SessionError {
    loop {
        let error = session::run(shared, Arc::clone(&manager), tasks).await;
        if !matches!(error, SessionError::DescriptionChanged) {
            return error;
        }
        tracing::info!(%error, "session ended");
        shared.swarm.set(None);
        shared.env.sleep(RECONNECT_FIRST).await;
    }
}
