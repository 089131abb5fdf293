//! The interface to the daemon itself and its machine.

use std::fmt::Debug;
use std::net::IpAddr;
use std::path::PathBuf;

use futures::stream::BoxStream;
use skep_macros::boxed_async;
use skep_model::{Diagnosis, Finding, HostFacts, Inquiry, Notice, Protocol, Receiver, Timestamp};
use skep_rest::{Event, NodePath};

use super::error::HostError;

/// Properties of the machine and the daemon, for `/info` and `/version`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DaemonFacts {
    /// The daemon's id. It belongs to the data directory and never changes.
    pub id: String,
    /// The machine.
    pub host: HostFacts,
    /// The data directory.
    pub data_root: String,
    /// The daemon's labels, `key=value`.
    pub labels: Vec<String>,
    /// Whether debug messages are logged.
    pub debug: bool,
    /// The current time of the daemon's clock.
    pub now: Timestamp,
}

/// A part of `skep doctor` that concerns one host and is quick enough to run with other commands.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HostCheck {
    /// Whether kernel and firewalls let containers work at all.
    Basics,
    /// Whether the firewall lets other nodes reach these ports.
    NodePorts(Vec<(Protocol, u16)>),
    /// Whether the firewall lets any client reach this TCP port.
    ClientPort(u16),
    /// What the firewall does with these ports if they are published.
    PublishedPorts(Vec<(Protocol, u16)>),
    /// Whether a published TCP port accepts a connection.
    Answer {
        /// The name of the service.
        service: String,
        /// The address at which it is published; none for all.
        address: Option<IpAddr>,
        /// The published port.
        port: u16,
        /// The port in the task.
        target: u16,
    },
}

/// Describes and checks the daemon and its machine, restarts the daemon, and prepares the host for a shutdown.
#[boxed_async]
pub trait DaemonHost: Debug + Send + Sync {
    /// Properties of the machine and the daemon.
    fn facts(&self) -> DaemonFacts;

    /// The events on this node from now on.
    fn events(&self) -> BoxStream<'static, Event>;

    /// Where events are kept across restarts; none to keep them in memory only.
    fn events_directory(&self) -> Option<PathBuf>;

    /// If another process uses this port of the host: which one, and what to do.
    fn port_in_use(&self, protocol: Protocol, port: u16) -> Option<String>;

    /// What the host has at a path. With a time, also its digest as a project file whose files have that time.
    async fn look_at_path(&self, path: String, modified: Option<u64>) -> NodePath;

    /// If the disk is full: what takes most of it, and what to do.
    async fn full_disk_advice(&self) -> Option<String>;

    /// Runs a quick check of this host alone.
    async fn check_host(&self, check: HostCheck) -> Vec<Finding>;

    /// Checks the swarm: has all nodes test themselves and their connections, or returns what they have
    /// recorded, depending on `inquiry`. A node that is in no swarm or cannot reach a manager checks only
    /// itself.
    ///
    /// # Errors
    /// If the daemon is shutting down.
    async fn doctor(&self, inquiry: Inquiry) -> Result<Diagnosis, HostError>;

    /// Sends one message to a receiver of alerts.
    ///
    /// # Errors
    /// Why the receiver has not accepted it.
    async fn notify(&self, receiver: Receiver, notice: Notice) -> Result<(), String>;

    /// Replaces the daemon by the program that is installed now. Containers keep running. Returns that program's
    /// version; the restart begins after that.
    ///
    /// # Errors
    /// If the installed program does not work, or is older than the daemon. Nothing has changed then.
    async fn daemon_restart(&self) -> Result<String, HostError>;

    /// Moves this node's tasks to other nodes and stops its containers, until the daemon starts again. Returns the
    /// number of containers that ran.
    ///
    /// # Errors
    /// If the daemon is shutting down.
    async fn daemon_drain(&self) -> Result<usize, HostError>;
}
