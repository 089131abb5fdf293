//! The side of the manager that a client asks.

use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use axum::http::StatusCode;
use futures::stream::BoxStream;
use futures::{Stream, StreamExt};
use skep_model::{CallPiece, NodeCall, NodeId, Reach, TaskState};
use skep_runtime::Duplex;
use tokio::sync::mpsc::Sender;
use tokio_stream::wrappers::ReceiverStream;

use super::answer::TaskAccess;
use crate::context::api::Api;
use crate::http::refusal::{Refusal, unavailable};
use crate::views::tasks::find_task;

/// Messages queued in each direction for a task on this node.
const PIECES_QUEUED: usize = 16;
/// How often a call checks that its node is not down.
const LOOK: Duration = Duration::from_secs(2);

/// A call to a task's node.
#[expect(missing_debug_implementations, reason = "a stream has nothing to show")]
pub struct Call {
    /// The node's messages. They end when the node closes the call or is down.
    incoming: BoxStream<'static, CallPiece>,
    pub outgoing: Sender<CallPiece>,
}

impl Call {
    /// Calls the node of a task. Its files can be reached as long as it has a container, its ports while it runs.
    pub async fn open(access: &TaskAccess, reference: &str, what: Reach) -> Result<Self, Refusal> {
        let api = &access.api;
        let managing = api.reading().await?;
        let (task, state, node) = {
            let view = managing.view();
            let task = find_task(&view, reference)?;
            (task.id, task.status.state, task.node.and_then(|node| view.node(node).cloned()))
        };
        let has_ended = state > TaskState::Running && matches!(what, Reach::Port(_));
        let Some(node) = node.filter(|_| state >= TaskState::Starting && !has_ended) else {
            let message = format!("task {task} is {state}: it has no running container");
            return Err(Refusal::new(StatusCode::CONFLICT, message));
        };
        if node.id == managing.node {
            let (Duplex { incoming, outgoing }, there) = Duplex::new(PIECES_QUEUED);
            super::answer(access, task, what, there);
            return Ok(Self { incoming: ReceiverStream::new(incoming).boxed(), outgoing });
        }
        let name = &node.description.hostname;
        if !node.may_be_up() {
            return Err(unavailable(format!("task {task} is on node {name}, which is down")));
        }
        let line = api.swarm.node_call(node.id, NodeCall::Reach(task, what)).await;
        let Duplex { incoming, outgoing } =
            line.map_err(|error| unavailable(format!("cannot reach node {name}: {error}")))?;
        Ok(Self {
            incoming: ReceiverStream::new(incoming).take_until(down(api.clone(), node.id)).boxed(),
            outgoing,
        })
    }

    /// Waits for the node's answer, and returns its text if it is a success.
    pub async fn answer(&mut self) -> Result<String, Refusal> {
        loop {
            return match self.incoming.next().await {
                Some(CallPiece::Begun) => continue,
                Some(CallPiece::Answer { status: 200, text }) => Ok(text),
                Some(CallPiece::Answer { status, text }) => {
                    let status = StatusCode::from_u16(status).ok().filter(|status| status.as_u16() >= 400);
                    Err(Refusal::new(status.unwrap_or(StatusCode::BAD_GATEWAY), text))
                }
                _ => Err(unavailable("the connection to the task's node was lost")),
            };
        }
    }
}

/// Reading the call itself keeps both directions open. The leader ends a call whose caller has closed its own.
impl Stream for Call {
    type Item = CallPiece;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<CallPiece>> {
        self.incoming.poll_next_unpin(context)
    }
}

/// Returns when a node counts as down. A host that has lost its power or its network closes no connection.
async fn down(api: Api, node: NodeId) {
    let is_there =
        || api.managing().is_ok_and(|own| own.view().node(node).is_some_and(|node| node.may_be_up()));
    while is_there() {
        api.env.sleep(LOOK).await;
    }
}
