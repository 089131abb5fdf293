//! The place that holds the repositories of a swarm.

mod access;
mod location;
mod marker;
mod top;

pub use access::Target;
pub use location::Location;
