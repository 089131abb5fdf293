//! The traits that the node implements for the API, one for each subject, and their types.

pub(crate) mod builds;
pub(crate) mod container_calls;
pub(crate) mod container_files;
pub(crate) mod daemon_calls;
pub(crate) mod daemon_facts;
pub(crate) mod error;
pub(crate) mod host_check;
pub(crate) mod log_line;
pub(crate) mod monitoring;
pub(crate) mod networks;
pub(crate) mod registries;
pub(crate) mod traits;
