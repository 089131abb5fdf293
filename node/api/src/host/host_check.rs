//! The quick checks of one host.

use std::net::SocketAddr;

use skep_model::Protocol;

/// A part of `skep doctor` that concerns one host and is quick enough to run with other commands.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HostCheck {
    /// Whether kernel and firewalls let containers work at all.
    Basics,
    /// Whether the firewall lets other nodes reach these ports.
    NodePorts(Vec<(Protocol, u16)>),
    /// What the firewall does with these ports if they are published.
    PublishedPorts(Vec<(Protocol, u16)>),
    /// Whether a published TCP port accepts a connection.
    Answer {
        /// The name of the service.
        service: String,
        /// An address of this host, and the published port.
        address: SocketAddr,
        /// The port in the task.
        target: u16,
    },
}
