//! Logs of single containers on other nodes. A node that does not answer does not delay the others: a line in the
//! log says that its lines are missing.

use futures::stream::{self, StreamExt};
use skep_model::{CallPiece, LogQuery, NodeCall, NodeState, Task, TaskState};
use skep_store::View;

use crate::context::api::Api;
use crate::host::error::{HostError, HostErrorKind};
use crate::host::logs::LogStream;
use crate::host::logs::{LogLine, LogOptions, LogOrigin};

/// How a line begins that is from Skep itself.
pub(super) const MARKER: &str = "skep: ";

/// Opens the log of a task's container on another node. Returns `None` if it has no container (yet).
pub(super) fn open(api: &Api, view: &View, task: &Task, options: LogOptions) -> Option<LogStream> {
    let node = view.node(task.node?)?;
    if task.status.state < TaskState::Starting {
        return None;
    }
    let (api, id, name) = (api.clone(), node.id, node.description.hostname.clone());
    if node.status.state == NodeState::Down {
        let marker = marker(&api, &format!("node {name} is down, and its lines are missing"));
        return Some(stream::iter([Ok(marker)]).boxed());
    }
    let LogOptions { since_ns, until_ns, tail, follow } = options;
    let call = NodeCall::Logs(task.id, LogQuery { since_ns, until_ns, tail, follow });
    let lines = async move {
        match api.swarm.node_call(id, call).await {
            Ok(line) => {
                let pieces =
                    stream::unfold(line, |mut line| async move { Some((line.incoming.recv().await?, line)) });
                pieces.filter_map(move |piece| std::future::ready(shown(&api, &name, piece))).boxed()
            }
            // The container was removed or never created.
            Err(error) if error.kind == HostErrorKind::NotFound => stream::empty().boxed(),
            Err(error) => {
                let marker = marker(&api, &format!("lines of node {name} are missing: {error}"));
                stream::iter([Ok(marker)]).boxed()
            }
        }
    };
    Some(stream::once(lines).flatten().boxed())
}

fn shown(api: &Api, name: &str, piece: CallPiece) -> Option<Result<LogLine, HostError>> {
    match piece {
        CallPiece::Line { at_ns, stderr, text } => {
            let origin = if stderr { LogOrigin::Stderr } else { LogOrigin::Stdout };
            Some(Ok(LogLine { at_ns, origin, text: text.into() }))
        }
        CallPiece::Failed { reason, .. } => {
            Some(Ok(marker(api, &format!("further lines of node {name} are missing: {reason}"))))
        }
        _ => None,
    }
}

/// A log line that says which lines are missing.
pub(super) fn marker(api: &Api, text: &str) -> LogLine {
    LogLine {
        at_ns: api.env.now().as_nanos(),
        origin: LogOrigin::Stderr,
        text: format!("{MARKER}{text}\n").into(),
    }
}
