//! The calls for the images of this node: the store, archives, registries and builds.

pub(crate) mod archives;
pub(crate) mod build;
pub(crate) mod build_keys;
pub(crate) mod build_lines;
pub(crate) mod builders;
pub(crate) mod filters;
pub(crate) mod registries;
pub(crate) mod store;
