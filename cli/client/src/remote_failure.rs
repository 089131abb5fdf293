//! Recognizes the failures of `skep` on another host. Over ssh, only their text arrives.
//!
//! That host may run any version, so these words never change.

/// How [`crate::Failure::NotRunning`] begins.
pub(crate) const NOT_RUNNING: &str = "Cannot connect to the Skep daemon";
/// How [`crate::Failure::Denied`] begins.
pub(crate) const SOCKET_DENIED: &str = "Permission denied on the Skep daemon's socket";
/// From the errors of a join, in `manager/src/ca/client.rs`.
const PEER_UNREACHABLE: [&str; 2] = ["cannot be reached", "cannot reach"];

/// Why `skep` failed on a host that ssh has reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RemoteFailure {
    DaemonNotRunning,
    SocketDenied,
    /// Its daemon cannot connect to another node.
    PeerUnreachable,
}

impl RemoteFailure {
    pub(crate) fn from_stderr(text: &str) -> Option<Self> {
        if text.contains(NOT_RUNNING) {
            Some(Self::DaemonNotRunning)
        } else if text.contains(SOCKET_DENIED) {
            Some(Self::SocketDenied)
        } else if PEER_UNREACHABLE.iter().any(|words| text.contains(words)) {
            Some(Self::PeerUnreachable)
        } else {
            None
        }
    }
}
