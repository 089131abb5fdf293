//! Calls a node through the leader, from any manager.

use futures::StreamExt;
use skep_model::{CallPiece, NodeCall, NodeId, deadlines};
use skep_runtime::{Duplex, Env};
use skep_wire::v1::call_message::Of;
use skep_wire::v1::relay_client::RelayClient;
use skep_wire::{Wire, v1};
use thiserror::Error;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Streaming;
use tonic::transport::Channel;

use crate::consensus::contacts::{ContactError, Contacts, NoLeader};

/// Maximum number of messages queued in each direction.
pub(super) const PIECES_QUEUED: usize = 16;
const ELECTION_RETRY: std::time::Duration = std::time::Duration::from_millis(250);

/// A call to a node failed.
#[derive(Debug, Error)]
pub enum RelayCallError {
    /// No manager leads or answers.
    #[error("no manager could forward the request: {0}")]
    NoManager(#[from] NoLeader),
    #[error("the swarm has no leader, and the node cannot be asked directly: {0}")]
    NotDirectly(String),
    /// The node did not answer in time.
    #[error("the node did not answer within {} s", deadlines::RELAY_BEGUN.as_secs())]
    Silent,
    /// The node refused the call.
    #[error("{reason}")]
    Refused {
        /// True if the node has no such container.
        missing: bool,
        /// The exit code to show for a command that could not be run. None for other failures.
        exit_code: Option<i32>,
        reason: String,
    },
}

/// Calls a node through the leader. Returns the connection to the node once it has started to answer.
///
/// # Errors
/// If no manager forwards the call, or the node does not start to answer.
pub async fn call(
    env: &Env,
    contacts: &Contacts,
    node: NodeId,
    call: &NodeCall,
) -> Result<Duplex<CallPiece>, RelayCallError> {
    let deadline = env.uptime() + deadlines::LEADER_WAIT;
    loop {
        match contacts.ask_leader(|channel| open(env, channel, node, call)).await {
            Err(refused) if refused.is_election() && env.uptime() < deadline => {
                env.sleep(ELECTION_RETRY).await
            }
            line => return begun(env, line?).await,
        }
    }
}

/// A call of the leader itself, which needs no connection to reach the relay.
#[derive(Debug)]
pub struct OwnCall(pub(crate) Duplex<CallPiece>);

impl OwnCall {
    /// Returns the connection to the node once it has started to answer.
    ///
    /// # Errors
    /// If the node does not start to answer.
    pub async fn begun(self, env: &Env) -> Result<Duplex<CallPiece>, RelayCallError> {
        begun(env, self.0).await
    }
}

pub(super) async fn open(
    env: &Env,
    channel: Channel,
    node: NodeId,
    call: &NodeCall,
) -> Result<Duplex<CallPiece>, ContactError> {
    let start = v1::CallStart { node: node.to_wire(), call: Some(call.to_wire()) };
    let (own, there) = Duplex::new(PIECES_QUEUED);
    let first = v1::CallMessage { of: Some(Of::Start(start)) };
    let outgoing = ReceiverStream::new(there.incoming)
        .map(|piece: CallPiece| v1::CallMessage { of: Some(Of::Piece(piece.to_wire())) });
    let messages = futures::stream::iter([first]).chain(outgoing);
    let answer = RelayClient::new(channel).call(messages).await?;
    env.spawn("call", hear(answer.into_inner(), there.outgoing)).detach();
    Ok(own)
}

async fn hear(mut messages: Streaming<v1::CallMessage>, outgoing: mpsc::Sender<CallPiece>) {
    loop {
        let message = tokio::select! {
            biased;
            () = outgoing.closed() => return,
            message = messages.message() => message,
        };
        let piece = match message {
            Ok(Some(v1::CallMessage { of: Some(Of::Piece(piece)) })) => CallPiece::from_wire(piece).ok(),
            Ok(_) => return,
            Err(status) => {
                let reason = format!("the connection to the node was lost: {}", status.message());
                Some(CallPiece::Failed { missing: false, exit_code: None, reason })
            }
        };
        let Some(piece) = piece else { return };
        if outgoing.send(piece).await.is_err() {
            return;
        }
    }
}

/// Waits until the node has started to answer.
pub(super) async fn begun(
    env: &Env,
    mut line: Duplex<CallPiece>,
) -> Result<Duplex<CallPiece>, RelayCallError> {
    match env.timeout(deadlines::RELAY_BEGUN, line.incoming.recv()).await {
        Ok(Some(CallPiece::Begun)) => Ok(line),
        Ok(Some(CallPiece::Failed { missing, exit_code, reason })) => {
            Err(RelayCallError::Refused { missing, exit_code, reason })
        }
        Ok(_) | Err(_) => Err(RelayCallError::Silent),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_missing_command_is_known_by_its_code() {
        let reported = async |exit_code, reason: &str| {
            let (own, there) = Duplex::new(1);
            let failed = CallPiece::Failed { missing: false, exit_code, reason: reason.to_owned() };
            there.outgoing.send(failed).await.unwrap();
            match begun(&Env::real(), own).await {
                Err(RelayCallError::Refused { exit_code, .. }) => exit_code,
                other => panic!("{other:?}"),
            }
        };
        assert_eq!(reported(Some(127), "no such program").await, Some(127));
        assert_eq!(reported(None, "the container has ended").await, None);
    }
}
