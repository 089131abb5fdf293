//! The flags that `skep swarm init` and `skep swarm join` share.

use clap::Args;

/// Addresses and availability of this node in its swarm.
#[derive(Debug, Args)]
pub(super) struct NodeFlags {
    /// Address at which other nodes reach this node: IP[:PORT] or INTERFACE[:PORT].
    #[arg(long, value_name = "ADDRESS", overrides_with = "advertise_addr")]
    pub(super) advertise_addr: Option<String>,
    /// Address to listen on for other nodes: IP[:PORT] or INTERFACE[:PORT] [default: 0.0.0.0:2377].
    #[arg(long, value_name = "ADDRESS")]
    pub(super) listen_addr: Option<String>,
    /// Address or interface for traffic between containers on different hosts. Behind NAT, the public address.
    #[arg(long, value_name = "ADDRESS")]
    pub(super) data_path_addr: Option<String>,
    /// Whether this node accepts and keeps tasks: active, pause or drain.
    #[arg(long, default_value = "active")]
    pub(super) availability: String,
}
