//! The calls for the containers of this node.

pub(crate) mod exec;
pub(crate) mod files;
pub(crate) mod filters;
pub(crate) mod lifecycle;
pub(crate) mod list;
pub(crate) mod operations;
pub(crate) mod stats;
