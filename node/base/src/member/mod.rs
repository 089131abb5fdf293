//! A member of a swarm: its manager, worker and background tasks, its record on disk, and its addresses.

pub(crate) mod address;
pub mod attachments;
mod courier;
pub(crate) mod record;
pub mod running;
pub(crate) mod tasks;
