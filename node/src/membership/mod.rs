//! Changes of the node's place in a swarm: init, join, leave, unlock, recovery and restore, and the changes of role and
//! certificate that managers ask for. One runs at a time.

pub(crate) mod certificate;
pub(crate) mod enter;
pub(crate) mod errors;
pub(crate) mod init;
pub(crate) mod join;
pub(crate) mod leave;
pub(crate) mod old_log;
mod readdress;
pub(crate) mod reconcile;
pub(crate) mod recover;
mod rejoin;
pub(crate) mod removed;
pub(crate) mod restore;
pub(crate) mod resume;
pub(crate) mod unlock;
