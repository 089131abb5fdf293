//! What a node and its managers exchange apart from tasks: facts about the host and the swarm, and users'
//! calls to one node.

mod call;
mod firewall_mode;
mod host_facts;
mod swarm_view;

pub use call::{CallPiece, ExecSpec, LogQuery, NodeCall, Reach, RelayedCall};
pub use firewall_mode::FirewallMode;
pub use host_facts::HostFacts;
pub use swarm_view::SwarmView;
