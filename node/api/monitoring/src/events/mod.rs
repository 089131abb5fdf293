//! `GET /events`: the events of this node, and those derived from changes to the swarm's objects.

mod by_time;
pub mod history;
mod journal;
mod other_nodes;
pub mod swarm;
pub(crate) mod visibility;

pub use history::events;
