//! The intents for nodes.

mod departure;
mod drain;
pub mod quorum_guard;
mod reboot;
mod remove;
mod stranded;
mod update;

pub use drain::DrainNode;
pub use reboot::RebootNode;
pub use remove::RemoveNode;
pub use update::UpdateNode;
