//! The node's one engine. Outside a swarm it starts with the first container, and a swarm that the node enters takes it
//! over with its containers.

use std::sync::Arc;

use parking_lot::Mutex;
use skep_engine::{Engine, EngineError, EngineOptions};
use skep_runtime::Task;

use super::local::{LocalNodeState, LocalState};
use crate::member::attachments::NoAttachments;

/// Opens the engine, and offers it to the API while it can be used.
#[derive(Debug)]
pub struct NodeEngine {
    options: EngineOptions,
    state: Arc<LocalState>,
    offered: Mutex<Option<OfferedEngine>>,
}

#[derive(Debug)]
struct OfferedEngine {
    engine: Arc<Engine>,
    /// Starts containers again outside a swarm. A member does that itself.
    _restarting: Option<Task<()>>,
}

impl NodeEngine {
    pub(crate) fn new(options: EngineOptions, state: Arc<LocalState>) -> Self {
        Self { options, state, offered: Mutex::default() }
    }

    /// The engine, if it runs and the node is not just entering or leaving a swarm with it.
    pub fn running(&self) -> Option<Arc<Engine>> {
        self.offered.lock().as_ref().map(|offered| Arc::clone(&offered.engine))
    }

    /// The engine. Outside a swarm it is started if it does not run yet; none if this node cannot use it now.
    pub async fn started(&self) -> Result<Option<Arc<Engine>>, EngineError> {
        if let Some(engine) = self.running() {
            return Ok(Some(engine));
        }
        let _alone = self.state.changing.lock().await;
        if self.running().is_none() && matches!(self.state.get(), LocalNodeState::Inactive) {
            self.open_alone().await?;
        }
        Ok(self.running())
    }

    /// Starts the engine outside a swarm, if this host has containers or networks from before.
    pub(crate) async fn resume_alone(&self) -> Result<(), EngineError> {
        let needed = self.has_files("containers") || self.has_files("networks");
        if needed { self.open_alone().await } else { Ok(()) }
    }

    /// The engine for a change of the node's state: the one that runs, or a new one. Nobody else gets it until it is
    /// offered again.
    pub async fn take(&self) -> Result<Arc<Engine>, EngineError> {
        let taken = self.offered.lock().take();
        match taken.map(|offered| offered.engine) {
            Some(engine) => Ok(engine),
            None => Engine::open(self.options.clone()).await,
        }
    }

    /// Offers the engine of a member, also of a locked one.
    pub(crate) fn offer(&self, engine: Arc<Engine>) {
        *self.offered.lock() = Some(OfferedEngine { engine, _restarting: None });
    }

    /// Offers the engine outside a swarm, and applies the restart policies of its containers.
    pub(crate) fn run_alone(&self, engine: Arc<Engine>) {
        let restarting = Arc::clone(&engine.containers.standalone).keep_restarting(Arc::new(NoAttachments));
        let restarting = Some(self.options.env.spawn("restarts", restarting));
        *self.offered.lock() = Some(OfferedEngine { engine, _restarting: restarting });
    }

    /// Stops offering the engine.
    pub(crate) fn withdraw(&self) {
        *self.offered.lock() = None;
    }

    /// Whether there is something in a directory of the engine's.
    pub fn has_files(&self, dir: &str) -> bool {
        let entries = std::fs::read_dir(self.options.data_root.join(dir));
        entries.is_ok_and(|mut entries| entries.next().is_some())
    }

    async fn open_alone(&self) -> Result<(), EngineError> {
        let engine = self.take().await?;
        engine.forget_services().await?;
        self.run_alone(engine);
        Ok(())
    }
}
