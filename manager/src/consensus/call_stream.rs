//! Carries many small calls between two managers in one gRPC stream. A request of its own for each, with its
//! headers and tasks, would cost more than a small write does.
#![cfg_attr(not(feature = "testing"), expect(unreachable_pub, reason = "public for the simulator"))]

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use futures::stream::BoxStream;
use futures::{StreamExt, TryStreamExt};
use parking_lot::Mutex;
use skep_runtime::{Env, Task};
use skep_wire::v1::numbered_call::Call;
use skep_wire::v1::numbered_reply::Reply;
use skep_wire::v1::raft_client::RaftClient;
use skep_wire::v1::raft_server::Raft;
use skep_wire::v1::{NumberedCall, NumberedReply};
use tokio::sync::{mpsc, oneshot};
use tokio_stream::wrappers::UnboundedReceiverStream;
use tonic::metadata::MetadataMap;
use tonic::transport::Channel;
use tonic::{Code, Extensions, Request, Status, Streaming};

/// Maximum number of calls of one stream that are worked on at the same time.
const CALLS_MAX: usize = 64;

/// The replies to a stream of calls.
pub type Replies = BoxStream<'static, Result<NumberedReply, Status>>;

/// The calling side. Dropping it cancels the calls that have no reply yet.
#[derive(Debug)]
pub(crate) struct CallStream {
    calls: mpsc::UnboundedSender<NumberedCall>,
    next: AtomicU64,
    state: Arc<Mutex<StreamState>>,
    _reading: Task<()>,
}

#[derive(Debug, Default)]
struct StreamState {
    /// Whether it takes calls.
    open: bool,
    /// Whether replies are no longer read.
    ended: bool,
    waiting: BTreeMap<u64, oneshot::Sender<NumberedReply>>,
}

impl CallStream {
    /// Begins to open a stream.
    pub(crate) fn start(env: &Env, client: RaftClient<Channel>) -> Self {
        let (calls, outgoing) = mpsc::unbounded_channel();
        let state = Arc::<Mutex<StreamState>>::default();
        let shared = Arc::clone(&state);
        let reading = env.spawn("calls", async move {
            if let Err(status) = read(client, outgoing, &shared).await {
                tracing::debug!(%status, "no stream of calls to a manager");
            }
            *shared.lock() = StreamState { ended: true, ..StreamState::default() };
        });
        Self { calls, next: AtomicU64::new(0), state, _reading: reading }
    }

    /// Whether it takes calls. It takes no more once a caller has given up: they would pile up at a manager that
    /// does not answer.
    pub(crate) fn is_open(&self) -> bool {
        let mut state = self.state.lock();
        state.open &= !state.waiting.values().any(oneshot::Sender::is_closed);
        state.open
    }

    /// Makes a call. If the stream ends first, the call may or may not have arrived.
    pub(crate) async fn call(&self, call: Call) -> Result<Reply, Status> {
        let ended = || Status::unknown("the connection to the manager has ended");
        let (number, (done, reply)) = (self.next.fetch_add(1, Ordering::Relaxed), oneshot::channel());
        match &mut *self.state.lock() {
            StreamState { ended: true, .. } => return Err(ended()),
            StreamState { waiting, .. } => waiting.insert(number, done),
        };
        self.calls.send(NumberedCall { number, call: Some(call) }).map_err(|_| ended())?;
        let reply = reply.await.map_err(|_| ended())?;
        reply.reply.ok_or_else(|| Status::new(Code::from_i32(reply.code), reply.message))
    }
}

async fn read(
    mut client: RaftClient<Channel>,
    outgoing: mpsc::UnboundedReceiver<NumberedCall>,
    state: &Mutex<StreamState>,
) -> Result<(), Status> {
    let mut replies = client.calls(UnboundedReceiverStream::new(outgoing)).await?.into_inner();
    state.lock().open = true;
    while let Some(reply) = replies.message().await? {
        if let Some(done) = state.lock().waiting.remove(&reply.number) {
            // The caller may have given up.
            drop(done.send(reply));
        }
    }
    Ok(())
}

/// The answering side: hands each call to `server` as if it were a request of its own, so that the caller is
/// checked each time.
pub fn answer_calls(server: impl Raft, request: Request<Streaming<NumberedCall>>) -> Replies {
    let (server, (_, caller, calls)) = (Arc::new(server), request.into_parts());
    let replies = calls.map_ok(move |NumberedCall { number, call }| {
        let (server, caller) = (Arc::clone(&server), caller.clone());
        async move {
            let (reply, code, message) = match answer(&*server, caller, call).await {
                Ok(reply) => (Some(reply), Code::Ok, String::new()),
                Err(status) => (None, status.code(), status.message().to_owned()),
            };
            Ok(NumberedReply { number, reply, code: code.into(), message })
        }
    });
    replies.try_buffer_unordered(CALLS_MAX).boxed()
}

async fn answer(server: &impl Raft, caller: Extensions, call: Option<Call>) -> Result<Reply, Status> {
    let request = Request::from_parts(MetadataMap::new(), caller, ());
    match call.ok_or_else(|| Status::unimplemented("this manager does not know the call"))? {
        Call::Raft(call) => Ok(Reply::Raft(server.call(request.map(|()| call)).await?.into_inner())),
        Call::ProposeAll(all) => {
            Ok(Reply::ProposeAll(server.propose_all(request.map(|()| all)).await?.into_inner()))
        }
    }
}
