//! Runs this node's proxy while the swarm has routes.
//!
//! ```text
//! follow.rs    the stream with the leader
//! process.rs   starts the proxy, gives it tables and reads its counters
//! served.rs    turns the leader's updates into its table
//! ```

mod follow;
mod process;
mod served;

pub(crate) use follow::RouteFollower;
pub(crate) use process::ProxySetup;
