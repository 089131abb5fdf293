//! What the daemon gives the engine.

use std::os::unix::net::UnixListener;
use std::path::PathBuf;
use std::sync::Arc;

use skep_durable::Database;
use skep_logstore::LogStore;
use skep_model::{CallPiece, GenericResource, Labels, NodeCall, Ulimit};
use skep_network::FirewallMode;
use skep_runtime::{Duplex, Env, Latest};
use skep_transfer::Transfers;
use tokio::sync::mpsc::Sender;

use crate::event::EngineEvents;

/// Options for opening an engine.
#[derive(Clone, Debug)]
pub struct EngineOptions {
    /// Time and random numbers.
    pub env: Env,
    /// The node's images, and the client for registries.
    pub transfers: Transfers,
    /// Directory for containers' files.
    pub data_root: PathBuf,
    /// Directory for sockets and state that a reboot may remove.
    pub exec_root: PathBuf,
    /// The executable that is started as `keeper`.
    pub binary: PathBuf,
    /// Distinguishes this daemon's cgroups from those of other daemons on the same machine.
    pub instance: String,
    /// The daemon's labels. They can change.
    pub labels: Latest<Labels>,
    /// The node's database.
    pub database: Database,
    /// Generic resources that the operator declares for this node.
    pub generic: Vec<GenericResource>,
    /// Directories with files that describe devices (Container Device Interface).
    pub cdi_directories: Vec<PathBuf>,
    /// What is let through the host's other firewalls.
    pub firewall: FirewallMode,
    /// Limits for processes whose container does not set them.
    pub default_ulimits: Vec<Ulimit>,
    /// Keeps the logs of tasks.
    pub kept_logs: Arc<LogStore>,
    /// Receives the engine's events.
    pub events: EngineEvents,
    /// Receives the sockets on which containers reach the API.
    pub api_listeners: ApiListeners,
    /// Receives the calls of managers that the node's API answers.
    pub api_calls: ApiCalls,
}

/// Takes the calls that the node's API answers, each with the line to the caller.
pub type ApiCalls = tokio::sync::mpsc::Sender<(NodeCall, Duplex<CallPiece>)>;

/// Hands the daemon the sockets on which it has to serve the API.
pub type ApiListeners = Sender<UnixListener>;
