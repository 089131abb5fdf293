//! The API's calls for containers, and containers in the API's format.

pub(crate) mod exec;
pub(crate) mod files;
pub(crate) mod inspect;
pub(crate) mod lifecycle;
pub(crate) mod list;
pub(crate) mod logs;
pub(crate) mod network;
pub(crate) mod ports;
pub(crate) mod settings;
pub(crate) mod stats;
