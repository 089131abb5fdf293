//! The traits that the node implements for the API, one for each subject, and their types.

pub mod containers;
pub mod daemon;

pub mod builds;
pub mod error;
pub mod files;
pub mod images;
pub mod logs;
pub mod monitoring;
pub mod networks;
pub mod parts;
pub mod registries;
pub mod streams;
pub mod swarm;
pub mod volumes;

#[cfg(any(test, feature = "testing"))]
pub mod fake;
