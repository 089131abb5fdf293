//! Changes of the node's place in a swarm: init, join, leave, unlock, recovery and restore, and the changes of role and
//! certificate that managers ask for. One runs at a time.

pub(crate) mod certificate;
pub(crate) mod enter;
pub(crate) mod errors;
pub mod init;
pub mod join;
pub mod leave;
pub(crate) mod old_log;
mod readdress;
pub(crate) mod reconcile;
pub(crate) mod recover;
mod rejoin;
pub mod removed;
pub mod restore;
pub mod resume;
pub mod unlock;
