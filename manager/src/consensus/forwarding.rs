//! Passes writes on to the leader. Those that come while others are under way go together in one call.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use skep_raft::{ProposeError, Proposed};
use skep_runtime::Env;
use skep_wire::v1::{ProposeAllRequest, ProposeResponse};
use tokio::sync::oneshot;
use tonic::{Code, Status};

use crate::consensus::link::RaftLink;
use crate::consensus::status::propose_error;

/// Maximum number of calls at the same time.
const CALLS_MAX: usize = 2;
/// Maximum number of writes in a call.
const WRITES_MAX: usize = 256;
/// A call takes no further writes when it has this many bytes.
const BYTES_MAX: usize = 1 << 20;

#[derive(Debug)]
struct Write {
    command: Vec<u8>,
    limit: Duration,
    done: oneshot::Sender<Result<Proposed, ProposeError>>,
}

#[derive(Debug, Default)]
struct BatchState {
    waiting: Vec<Write>,
    /// Number of calls under way.
    calls: usize,
}

/// The writes for one manager.
#[derive(Clone, Debug, Default)]
pub(crate) struct Forwarding {
    state: Arc<Mutex<BatchState>>,
}

impl Forwarding {
    /// Asks the manager behind `link` to replicate a command.
    pub(crate) async fn propose(
        &self,
        env: &Env,
        link: Arc<RaftLink>,
        command: &[u8],
        limit: Duration,
    ) -> Result<Proposed, ProposeError> {
        let (done, answer) = oneshot::channel();
        let begins = {
            let mut state = self.state.lock();
            state.waiting.push(Write { command: command.to_vec(), limit, done });
            let begins = state.calls < CALLS_MAX;
            state.calls += usize::from(begins);
            begins
        };
        if begins {
            // A task of its own, so that a caller that gives up does not take the others with it.
            env.spawn("forwarding", self.clone().send(link)).detach();
        }
        match env.timeout(limit, answer).await {
            Ok(Ok(result)) => result,
            _ => Err(ProposeError::Unknown),
        }
    }

    /// Sends what waits until nothing is left.
    async fn send(self, link: Arc<RaftLink>) {
        while let Some(writes) = self.next() {
            let results = call(&link, &writes).await;
            for (write, result) in writes.into_iter().zip(results) {
                let result = result.map_err(|status| propose_error(&status, write.command.len()));
                // The caller may have given up.
                drop(write.done.send(result));
            }
        }
    }

    /// The writes for the next call. If there are none, the calling task is over.
    fn next(&self) -> Option<Vec<Write>> {
        let mut state = self.state.lock();
        // Behind calls that a frozen manager does not answer, callers may have given up.
        state.waiting.retain(|write| !write.done.is_closed());
        if state.waiting.is_empty() {
            state.calls -= 1;
            return None;
        }
        let mut bytes = 0;
        let fits = state.waiting.iter().take(WRITES_MAX).take_while(|write| {
            let fits = bytes < BYTES_MAX;
            bytes += write.command.len();
            fits
        });
        let count = fits.count();
        Some(state.waiting.drain(..count).collect())
    }
}

/// Sends the writes, and returns a result for each.
async fn call(link: &RaftLink, writes: &[Write]) -> Vec<Result<Proposed, Status>> {
    let commands = writes.iter().map(|write| write.command.clone()).collect();
    let limit = writes.iter().map(|write| write.limit).max().unwrap_or_default();
    match link.propose_all(ProposeAllRequest { commands }, limit).await {
        Ok(answer) => {
            let mut results: Vec<_> = answer.results.into_iter().map(Some).collect();
            results.resize(writes.len(), None);
            results.into_iter().map(result).collect()
        }
        Err(status) => writes.iter().map(|_| Err(status.clone())).collect(),
    }
}

fn result(result: Option<skep_wire::v1::ProposeResult>) -> Result<Proposed, Status> {
    let result = result.ok_or_else(|| Status::unknown("the answer is too short"))?;
    match result.proposed {
        Some(answer) => Ok(proposed(answer)),
        None => Err(Status::new(Code::from_i32(result.code), result.message)),
    }
}

fn proposed(answer: ProposeResponse) -> Proposed {
    Proposed { index: answer.index, term: answer.term, response: answer.outcome }
}
