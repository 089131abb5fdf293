//! Converts the tree of a stack file to a stack's spec, key by key. Before this, `long_form` has expanded all
//! short forms, and `keys` has reported unknown keys, so keys that are not read here can be skipped.

mod build;
mod content;
mod content_source;
mod declared;
mod dependency;
mod deploy;
mod environment;
mod health;
mod hook;
mod host_settings;
mod ipam;
mod isolation;
mod mode;
mod name;
mod network;
mod network_mode;
mod order;
mod placement;
mod port;
mod process;
mod release;
mod resources;
mod restart;
mod rollout;
mod route;
mod service;
mod stack;
mod static_address;
mod tmpfs;
mod validate;
mod volume;
mod volume_names;
mod volume_policy;

pub use build::{StackBuild, retain_builds};
pub(crate) use isolation::pull_policy_named;
pub(crate) use stack::{builds, convert};
pub(crate) use volume_names::own_volumes;
pub(crate) use volume_policy::refuse_before;
