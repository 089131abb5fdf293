//! The API's calls for standalone containers.

use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use futures::{FutureExt, StreamExt};
use skep_api::{Console, HostError, HostErrorKind};
use skep_engine::{Attachments, Containers, Engine, EngineError};
use skep_model::{StandaloneSpec, WaitCondition};
use tokio::sync::oneshot;

use super::inspect::refused;
use super::logs;
use crate::member::attachments::NoAttachments;
use crate::member::running::Member;
use crate::state::node::{LocalNodeState, Node};

/// Creates a container.
pub(crate) async fn create(
    node: &Node,
    name: Option<&str>,
    spec: &StandaloneSpec,
) -> Result<String, HostError> {
    let (containers, name, spec) =
        (Arc::clone(&engine(node).await?.containers), name.map(str::to_owned), spec.clone());
    through(node, async move { containers.create_standalone(name.as_deref(), &spec).await }).await
}

/// Starts a container; returns false if it was already running.
pub(crate) async fn start(node: &Node, reference: &str) -> Result<bool, HostError> {
    let (containers, attachments, reference) =
        (Arc::clone(&engine(node).await?.containers), attachments(node), reference.to_owned());
    through(node, async move { containers.start_standalone(&reference, &*attachments).await }).await
}

/// Stops a container; returns false if it was not running.
pub(crate) async fn stop(
    node: &Node,
    reference: &str,
    (grace, signal): (Option<Duration>, Option<&str>),
) -> Result<bool, HostError> {
    let (containers, reference) = (known(node, reference)?, reference.to_owned());
    let signal = signal.map(str::to_owned);
    through(node, async move { containers.stop(&reference, grace, signal.as_deref()).await }).await
}

/// Restarts a container.
pub(crate) async fn restart(
    node: &Node,
    reference: &str,
    (grace, signal): (Option<Duration>, Option<&str>),
) -> Result<(), HostError> {
    let (containers, attachments, reference) =
        (known(node, reference)?, attachments(node), reference.to_owned());
    let signal = signal.map(str::to_owned);
    let restarted = async move {
        containers.restart_standalone(&reference, (grace, signal.as_deref()), &*attachments).await
    };
    through(node, restarted).await
}

/// Sends a signal to a container.
pub(crate) async fn kill(node: &Node, reference: &str, signal: &str) -> Result<(), HostError> {
    known(node, reference)?.kill(reference, signal).await.map_err(refused)
}

/// Waits for a container.
pub(crate) fn wait(
    node: &Node,
    reference: &str,
    condition: WaitCondition,
) -> Result<BoxFuture<'static, i32>, HostError> {
    Ok(known(node, reference)?.wait(reference, condition).map_err(refused)?.boxed())
}

/// Attaches to a container.
pub(crate) async fn console(
    node: &Node,
    reference: &str,
    types: bool,
    after_log: bool,
) -> Result<Console, HostError> {
    let containers = known(node, reference)?;
    let console = match after_log {
        true => containers.console_after_log(reference, types).await,
        false => containers.console(reference, types).await,
    };
    let skep_engine::Console { output, input, since_ns } = console.map_err(refused)?;
    let output = futures::stream::unfold(output, |mut output| async move {
        let piece = output.recv().await?.map_err(refused);
        Some((piece.map(|(stream, bytes)| (logs::origin(stream), bytes.into())), output))
    });
    Ok(Console { output: output.boxed(), input, since_ns })
}

/// Sets the size of a container's terminal.
pub(crate) async fn resize(
    node: &Node,
    reference: &str,
    (rows, columns): (u16, u16),
) -> Result<(), HostError> {
    known(node, reference)?.resize(reference, rows, columns).await.map_err(refused)
}

/// Removes a container.
pub(crate) async fn remove(
    node: &Node,
    reference: &str,
    (force, volumes): (bool, bool),
) -> Result<(), HostError> {
    let (containers, reference) = (known(node, reference)?, reference.to_owned());
    through(node, async move { containers.remove_standalone(&reference, force, volumes).await }).await
}

/// Removes those of these containers that do not run.
pub(crate) async fn prune(node: &Node, wanted: Vec<String>) -> Result<(Vec<String>, u64), HostError> {
    let Some(engine) = node.engine() else { return Ok((Vec::new(), 0)) };
    engine.containers.prune_standalone(|container| wanted.contains(&container.info.id)).await.map_err(refused)
}

/// Runs the work to its end even if the client disconnects, because a half-finished start must not be left
/// behind.
pub(crate) async fn through<T: Send + 'static>(
    node: &Node,
    work: impl Future<Output = Result<T, EngineError>> + Send + 'static,
) -> Result<T, HostError> {
    let (done, outcome) = oneshot::channel();
    let working = async move { drop(done.send(work.await)) };
    node.env.spawn("engine call", working).detach();
    let lost = |_| HostError::new(HostErrorKind::Unavailable, EngineError::Stopped);
    outcome.await.map_err(lost)?.map_err(refused)
}

pub(crate) fn attachments(node: &Node) -> Box<dyn Attachments> {
    match node.member(Member::attachments) {
        Some(attachments) => Box::new(attachments),
        None => Box::new(NoAttachments),
    }
}

/// The engine, started if it has to be.
pub(crate) async fn engine(node: &Node) -> Result<Arc<Engine>, HostError> {
    if let Some(engine) = node.ready_engine().await.map_err(refused)? {
        return Ok(engine);
    }
    let reason = match node.local_state() {
        LocalNodeState::Error(_, reason) => reason,
        _ => "this node is starting: try again in a moment".into(),
    };
    Err(HostError::new(HostErrorKind::Unavailable, reason))
}

/// The containers, among which this one is to be found.
pub(crate) fn known(node: &Node, reference: &str) -> Result<Arc<Containers>, HostError> {
    node.engine()
        .map(|engine| Arc::clone(&engine.containers))
        .ok_or_else(|| super::inspect::missing(reference))
}
