//! The errors of this crate.

use std::io;
use std::net::SocketAddrV4;

use nix::errno::Errno;

use crate::PortInUse;

/// The result of this crate's calls.
pub type Result<T> = std::result::Result<T, NetworkError>;

/// An error of the host's network, with a text for users.
#[derive(Debug, thiserror::Error)]
pub enum NetworkError {
    /// A netlink socket could not be opened or used.
    #[error("netlink: cannot {action}: {source}; is CAP_NET_ADMIN missing?")]
    Netlink {
        /// The action that failed.
        action: &'static str,
        /// The kernel's error.
        source: Errno,
    },
    /// The kernel refused one message.
    #[error("the kernel refused to {action}: {source}")]
    Refused {
        /// The action that was refused.
        action: String,
        /// The kernel's error.
        source: Errno,
    },
    /// The kernel's answer cannot be parsed.
    #[error("the kernel's answer to `{action}` cannot be read")]
    Answer { action: String },
    /// A namespace could not be entered.
    #[error("cannot enter the network namespace: {source}; has the container ended?")]
    Namespace { source: io::Error },
    /// A kernel setting or a file of our state could not be read or written.
    #[error("cannot {action} {path}: {source}")]
    File {
        /// Read, write or remove.
        action: &'static str,
        /// Which file.
        path: String,
        source: io::Error,
    },
    /// A socket for a container's DNS could not be opened.
    #[error("cannot open the DNS listener of container {container}: {source}")]
    Listener {
        /// The container's id.
        container: String,
        source: io::Error,
    },
    /// The id of a container is not valid as a file name.
    #[error("`{0}` is not a container id: only letters, digits, `-`, `_` and `.` are allowed")]
    Container(String),
    /// The socket for encrypted networks could not be opened.
    #[error("cannot exchange packets of encrypted networks at {at} (UDP): {source}")]
    Sealed {
        /// This host's address, and the port.
        at: SocketAddrV4,
        source: io::Error,
    },
    /// The program of another firewall is missing or has failed.
    #[error("cannot use {program}: {reason}")]
    Program {
        /// Its name or path.
        program: String,
        /// Its message.
        reason: String,
    },
    /// Another process uses a port that the container wants.
    #[error(transparent)]
    Port(#[from] PortInUse),
    /// A partial table arrived before any full one.
    #[error("a change to version {0} of the endpoint table arrived, but there is no table yet")]
    NothingToChange(u64),
    /// The network was closed, or its thread has ended.
    #[error("the network is closed")]
    Closed,
}
