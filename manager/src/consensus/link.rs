//! The connection to one other manager.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use prost::Message;
use skep_runtime::Env;
use skep_wire::v1::numbered_call::Call;
use skep_wire::v1::numbered_reply::Reply;
use skep_wire::v1::raft_client::RaftClient;
use skep_wire::v1::{ProposeAllRequest, ProposeAllResponse, RaftCall, RaftReply};
use tonic::Status;
use tonic::transport::Channel;

use crate::consensus::call_stream::CallStream;
use crate::consensus::transport::MESSAGE_BYTES_MAX;

/// Maximum size of a call in the stream, in bytes. Heartbeats would have to wait behind larger ones.
const STREAMED_BYTES_MAX: usize = 16 << 10;
/// Shortest time between two attempts to open the stream.
const OPEN_AGAIN: Duration = Duration::from_secs(1);

/// Sends small calls in a stream while one is open, and all others as requests of their own.
#[derive(Debug)]
pub(crate) struct RaftLink {
    env: Env,
    channel: Channel,
    /// The last stream, and the uptime at which it was started.
    stream: Mutex<Option<(Arc<CallStream>, Duration)>>,
}

impl RaftLink {
    pub(crate) fn new(env: Env, channel: Channel) -> Self {
        Self { env, channel, stream: Mutex::default() }
    }

    /// A client for single requests.
    pub(crate) fn client(&self) -> RaftClient<Channel> {
        RaftClient::new(self.channel.clone())
            .max_decoding_message_size(MESSAGE_BYTES_MAX)
            .max_encoding_message_size(MESSAGE_BYTES_MAX)
    }

    /// Sends a message of Raft. The caller limits the time.
    pub(crate) async fn call(&self, call: RaftCall) -> Result<RaftReply, Status> {
        let Some(stream) = self.stream_for(&call) else {
            return Ok(Box::pin(self.client().call(call)).await?.into_inner());
        };
        match stream.call(Call::Raft(call)).await? {
            Reply::Raft(reply) => Ok(reply),
            Reply::ProposeAll(_) => Err(wrong_reply()),
        }
    }

    /// Forwards commands.
    pub(crate) async fn propose_all(
        &self,
        all: ProposeAllRequest,
        limit: Duration,
    ) -> Result<ProposeAllResponse, Status> {
        let answer = async {
            let Some(stream) = self.stream_for(&all) else {
                return Ok(Box::pin(self.client().propose_all(all)).await?.into_inner());
            };
            match stream.call(Call::ProposeAll(all)).await? {
                Reply::ProposeAll(reply) => Ok(reply),
                Reply::Raft(_) => Err(wrong_reply()),
            }
        };
        self.env.timeout(limit, answer).await.map_err(|late| Status::deadline_exceeded(late.to_string()))?
    }

    /// The stream, if it is open and the call is small. If it is not open, starts one for later calls.
    fn stream_for(&self, call: &impl Message) -> Option<Arc<CallStream>> {
        let mut last = self.stream.lock();
        if let Some((stream, _)) = last.as_ref().filter(|(stream, _)| stream.is_open()) {
            return (call.encoded_len() <= STREAMED_BYTES_MAX).then(|| Arc::clone(stream));
        }
        let now = self.env.uptime();
        if last.as_ref().is_none_or(|(_, started)| now >= *started + OPEN_AGAIN) {
            *last = Some((Arc::new(CallStream::start(&self.env, self.client())), now));
        }
        None
    }
}

fn wrong_reply() -> Status {
    Status::unknown("the manager's reply does not fit the call")
}

#[cfg(test)]
#[path = "link_test.rs"]
mod tests;
