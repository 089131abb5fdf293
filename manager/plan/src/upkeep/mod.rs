//! Clears away what is no longer needed, and keeps certificates current.
//!
//! ```text
//! removed_services.rs  the tasks of services that are gone
//! orphans.rs           the tasks of nodes that are lost for good
//! reaper/              deletes old tasks, releases and networks
//! root_rotation.rs     certificates from a new root
//! ```

pub(crate) mod orphans;
pub(crate) mod reaper;
pub(crate) mod removed_services;
pub(crate) mod root_rotation;
