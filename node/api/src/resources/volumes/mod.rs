//! The calls for the volumes of this node and of the cluster, and for their backups.

pub(crate) mod backup_removal;
pub(crate) mod backup_targets;
pub(crate) mod backups;
pub(crate) mod cluster;
pub(crate) mod dumps;
mod found_backups;
pub(crate) mod local;
pub(crate) mod names;
pub(crate) mod operations;
pub(crate) mod reported;
mod restore_source;
pub(crate) mod unwritten;
