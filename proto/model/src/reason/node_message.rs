//! Why a node is not ready.

use super::table::reasons;

reasons! {
    /// Why a node is not ready, or is about to go down.
    #[derive(Default)]
    NodeMessage, NodeMessageKind;

    #[default]
    None = "" => ("");
    Silent = "silent" => ("heartbeat failure: the node's agent does not answer");
    NotConnected = "not-connected" => ("the node has not connected to the current leader yet");
    Restarting = "restarting" => ("the node's daemon is restarting");
    ShuttingDown = "shutting-down" => ("the node is shutting down gracefully");
    Left = "left" => ("the node left the swarm");
    LeftBehind = "left-behind" => ("it was a manager before the swarm was recovered without it");

    /// A message of another version.
    Other { text: String } = "other" => ("{text}");
}
