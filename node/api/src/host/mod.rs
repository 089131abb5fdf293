//! The traits that the node implements for the API, one for each subject, and their types.

pub(crate) mod containers;
pub(crate) mod daemon;

pub(crate) mod builds;
pub(crate) mod error;
pub(crate) mod files;
pub(crate) mod images;
pub(crate) mod logs;
pub(crate) mod monitoring;
pub(crate) mod networks;
pub(crate) mod parts;
pub(crate) mod registries;
pub(crate) mod streams;
pub(crate) mod swarm;
pub(crate) mod volumes;

#[cfg(any(test, feature = "testing"))]
pub(crate) mod fake;
