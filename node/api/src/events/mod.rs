//! `GET /events`: the latest events of this node, and those derived from changes to the swarm's objects.

pub(crate) mod history;
pub(crate) mod swarm;

pub(crate) use history::events;
