//! Checks this host for `skep doctor`.

pub(crate) mod boot;
pub(crate) mod checkup;
pub(crate) mod configuration;
pub(crate) mod confinement;
mod saved_ruleset;
mod shortage;
mod volume_directories;
mod volume_disks;
