//! The engine of a node outside a swarm. It starts with the first container, and a swarm that the node enters takes
//! it over with its containers.

use std::sync::Arc;

use skep_engine::{Engine, EngineError};
use skep_runtime::Task;

use crate::member::attachments::NoAttachments;
use crate::state::node::{LocalNodeState, Node};

/// The engine, and what starts its containers again.
#[derive(Debug)]
pub(crate) struct Alone {
    engine: Arc<Engine>,
    _restarting: Task<()>,
}

impl Node {
    /// The engine. Outside a swarm it is started if it does not run yet; none if this node cannot use it now.
    ///
    /// # Errors
    /// When it cannot be started.
    pub(crate) async fn ready_engine(&self) -> Result<Option<Arc<Engine>>, EngineError> {
        if let Some(engine) = self.engine() {
            return Ok(Some(engine));
        }
        let _alone = self.changing.lock().await;
        if self.engine().is_none() && matches!(self.local_state(), LocalNodeState::Inactive) {
            self.open_alone().await?;
        }
        Ok(self.engine())
    }

    /// Starts the engine if this host has containers or networks from before.
    pub(crate) async fn resume_alone(&self) -> Result<(), EngineError> {
        let needed = self.has_files("containers") || self.has_files("networks");
        if needed { self.open_alone().await } else { Ok(()) }
    }

    /// Whether there is something in a directory of the engine's.
    pub(crate) fn has_files(&self, dir: &str) -> bool {
        let entries = std::fs::read_dir(self.setup.engine.data_root.join(dir));
        entries.is_ok_and(|mut entries| entries.next().is_some())
    }

    async fn open_alone(&self) -> Result<(), EngineError> {
        let engine = Engine::open(self.setup.engine.clone()).await?;
        engine.forget_services().await?;
        self.run_alone(engine);
        Ok(())
    }

    /// Keeps the engine outside a swarm.
    pub(crate) fn run_alone(&self, engine: Arc<Engine>) {
        let restarting = Arc::clone(&engine.containers).keep_restarting(Arc::new(NoAttachments));
        let restarting = self.env.spawn("restarts", restarting);
        *self.alone() = Some(Alone { engine, _restarting: restarting });
    }

    /// The engine while this node is outside a swarm, if it runs.
    pub(crate) fn lone_engine(&self) -> Option<Arc<Engine>> {
        self.alone().as_ref().map(|alone| Arc::clone(&alone.engine))
    }

    /// The engine for a swarm that this node enters: the one that runs, or a new one.
    ///
    /// # Errors
    /// When it cannot be started.
    pub(crate) async fn hand_over(&self) -> Result<Arc<Engine>, EngineError> {
        let taken = self.alone().take();
        match taken {
            Some(alone) => Ok(alone.engine),
            None => Engine::open(self.setup.engine.clone()).await,
        }
    }

    fn alone(&self) -> parking_lot::MutexGuard<'_, Option<Alone>> {
        self.alone.lock()
    }
}
