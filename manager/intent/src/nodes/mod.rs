//! The intents for nodes.

mod drain;
pub mod quorum_guard;
mod remove;
mod update;

pub use drain::DrainNode;
pub use remove::RemoveNode;
pub use update::UpdateNode;
