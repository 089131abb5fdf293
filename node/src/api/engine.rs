//! How the API's calls reach the engine.

use std::sync::Arc;

use skep_api::{HostError, HostErrorKind};
use skep_engine::{AttachError, Attachments, Containers, Engine, EngineError};
use skep_node_base::member::attachments::NoAttachments;
use skep_node_base::member::running::Member;
use skep_node_base::state::engine::NodeEngine;
use skep_node_base::state::local::{LocalNodeState, LocalState};
use skep_node_base::state::node::Node;
use skep_rest::ErrorCode;
use skep_runtime::Env;
use tokio::sync::oneshot;

/// The node's engine, with errors as the API shows them.
#[derive(Clone, Debug)]
pub(crate) struct EngineAccess {
    env: Env,
    engine: Arc<NodeEngine>,
    state: Arc<LocalState>,
}

impl EngineAccess {
    pub(crate) fn new(node: &Node) -> Self {
        Self { env: node.env.clone(), engine: Arc::clone(&node.engine), state: Arc::clone(&node.state) }
    }

    /// The engine, if it runs.
    pub(crate) fn running(&self) -> Option<Arc<Engine>> {
        self.engine.running()
    }

    /// The engine, started if it has to be.
    pub(crate) async fn started(&self) -> Result<Arc<Engine>, HostError> {
        if let Some(engine) = self.engine.started().await.map_err(refused)? {
            return Ok(engine);
        }
        let reason = match self.state.get() {
            LocalNodeState::Error(_, reason) => reason,
            _ => "this node is starting: try again in a moment".into(),
        };
        Err(HostError::new(HostErrorKind::Unavailable, reason))
    }

    /// The containers, among which this one is to be found.
    pub(crate) fn containers(&self, reference: &str) -> Result<Arc<Containers>, HostError> {
        self.running().map(|engine| Arc::clone(&engine.containers)).ok_or_else(|| missing(reference))
    }

    /// Whether there is something in a directory of the engine's.
    pub(crate) fn has_files(&self, dir: &str) -> bool {
        self.engine.has_files(dir)
    }

    /// How standalone containers get addresses on swarm networks.
    pub(crate) fn attachments(&self) -> Box<dyn Attachments> {
        match self.state.member(Member::attachments) {
            Some(attachments) => Box::new(attachments),
            None => Box::new(NoAttachments),
        }
    }

    /// Runs the work to its end even if the client disconnects, because a half-finished start must not be left
    /// behind.
    pub(crate) async fn detached<T: Send + 'static>(
        &self,
        work: impl Future<Output = Result<T, EngineError>> + Send + 'static,
    ) -> Result<T, HostError> {
        let (done, outcome) = oneshot::channel();
        let working = async move { drop(done.send(work.await)) };
        self.env.spawn("engine call", working).detach();
        let lost = |_| HostError::new(HostErrorKind::Unavailable, EngineError::Stopped);
        outcome.await.map_err(lost)?.map_err(refused)
    }
}

/// The error for a container that does not exist.
pub(crate) fn missing(reference: &str) -> HostError {
    HostError::new(HostErrorKind::NotFound, EngineError::NoContainer(reference.to_owned()))
}

/// Converts an engine error to the kind that the API uses.
pub(crate) fn refused(error: EngineError) -> HostError {
    let kind = match &error {
        EngineError::NoContainer(_)
        | EngineError::NoVolume(_)
        | EngineError::NoNetwork(_)
        | EngineError::NoFile { .. } => HostErrorKind::NotFound,
        EngineError::ReadOnly(_) => HostErrorKind::Forbidden,
        EngineError::Ambiguous(_) => HostErrorKind::Invalid,
        EngineError::State(_)
        | EngineError::NameTaken { .. }
        | EngineError::VolumeInUse { .. }
        | EngineError::Port(_) => HostErrorKind::Conflict,
        EngineError::NoRoom(_) => HostErrorKind::Unavailable,
        EngineError::Invalid(_)
        | EngineError::Device(_)
        | EngineError::Spec(_)
        | EngineError::Start { .. } => HostErrorKind::Invalid,
        EngineError::Image(skep_image::Error::NotFound(_)) => HostErrorKind::NotFound,
        EngineError::Image(_) => HostErrorKind::Invalid,
        EngineError::Attach(AttachError::NotFound(_)) => HostErrorKind::NotFound,
        EngineError::Attach(AttachError::Refused(_)) => HostErrorKind::Invalid,
        EngineError::Attach(AttachError::Unavailable(_)) => HostErrorKind::Unavailable,
        EngineError::Stopped => HostErrorKind::Unavailable,
        _ => HostErrorKind::Internal,
    };
    let code = match &error {
        EngineError::Image(error) => image_code(error),
        EngineError::Ambiguous(_) => Some(ErrorCode::Ambiguous),
        EngineError::NameTaken { .. } => Some(ErrorCode::NameTaken),
        _ => None,
    };
    let exit_code = error.exit_code();
    HostError::new(kind, error).with_exit_code(exit_code).with_code(code)
}

pub(crate) fn image_code(error: &skep_image::Error) -> Option<ErrorCode> {
    match error {
        skep_image::Error::NotFound(_) => Some(ErrorCode::NoSuchImage),
        skep_image::Error::Ambiguous(_) => Some(ErrorCode::Ambiguous),
        _ => None,
    }
}
