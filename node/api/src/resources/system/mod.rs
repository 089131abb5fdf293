//! The calls about the daemon and its host: information, restarts, usage and diagnosis.

pub(crate) mod daemon;
pub(crate) mod disk_usage;
pub(crate) mod doctor;
pub(crate) mod info;
pub(crate) mod usage;
pub(crate) mod why;
