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
mod restore_source;
pub(crate) mod unwritten;

/// How long a request waits for a volume that it names. A node reports one a moment after its creation.
pub(crate) const REPORT_DELAY: std::time::Duration = std::time::Duration::from_secs(3);
