//! The place that holds the repositories of a swarm.

mod access;
mod address;
mod location;
mod marker;
mod top;

pub use access::Target;
pub use address::{Address, http_client};
pub use location::Location;
