//! Hands commands to Raft in groups.
//!
//! A follower gets the next entries only when it has stored the last ones. Commands that come meanwhile would
//! each wake Raft and the log's writer, and get a sync of their own, without being committed any sooner.

use std::sync::Weak;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::BoxStream;
use openraft::errors::{ClientWriteError, Fatal};
use openraft::raft::{WriteOption, WriteResult};
use openraft::type_config::TypeConfigExt;
use tokio::sync::{mpsc, oneshot};

use crate::error::ProposeError;
use crate::node::{Inner, Proposed, fatal, refused};
use crate::types::{Command, TypeConfig};

/// Maximum number of commands in a group.
const GROUP_MAX: usize = 1024;
/// Maximum number of commands that wait for their group. Further callers wait for room.
pub(crate) const QUEUED_MAX: usize = 4 * GROUP_MAX;
/// Longest time that a group waits for the one before it.
const WAIT_MAX: Duration = Duration::from_millis(5);

type Done = oneshot::Sender<Result<Proposed, ProposeError>>;
type Written = Result<WriteResult<TypeConfig>, Fatal<TypeConfig>>;

/// A command, and where its result goes.
pub(crate) type Proposal = (Command, Done);

/// Runs until the node is dropped.
pub(crate) async fn run(node: Weak<Inner>, mut proposals: mpsc::Receiver<Proposal>) {
    let mut group = Vec::new();
    while proposals.recv_many(&mut group, GROUP_MAX).await > 0 {
        let Some(raft) = node.upgrade().map(|inner| inner.raft().clone()) else { return };
        let (commands, callers): (Vec<_>, Vec<_>) = group.drain(..).unzip();
        let results = raft.client_write_many(commands, WriteOption::default()).await;
        let results = results.unwrap_or_else(|_| futures::stream::empty().boxed());
        // A slow group goes on by itself.
        drop(TypeConfig::timeout(WAIT_MAX, TypeConfig::spawn(answer(node.clone(), results, callers))).await);
    }
}

async fn answer(node: Weak<Inner>, results: BoxStream<'static, Written>, callers: Vec<Done>) {
    let mut results = results.fuse();
    for done in callers {
        let result = match results.next().await {
            Some(Ok(Ok(written))) => {
                let (index, term) = (written.log_id.index(), written.log_id.committed_leader_id().term);
                Ok(Proposed { index, term, response: written.response.0 })
            }
            Some(Ok(Err(ClientWriteError::ForwardToLeader(forward)))) => Err(refused(forward)),
            Some(Ok(Err(_))) => Err(ProposeError::Unknown),
            None | Some(Err(_)) => Err(why_stopped(&node).await),
        };
        // The caller may have given up.
        drop(done.send(result));
    }
}

/// Why a command got no result. Any call to a Raft that has stopped fails with the reason.
async fn why_stopped(node: &Weak<Inner>) -> ProposeError {
    let Some(inner) = node.upgrade() else { return ProposeError::Stopped };
    inner.raft().is_initialized().await.map_or_else(|error| fatal(&error), |_| ProposeError::Unknown)
}
