//! Validation of specs before they are stored.

mod acme;
mod cluster;
mod container;
mod content;
mod content_spec;
mod dependency;
mod health;
mod host_settings;
mod isolation;
mod mount;
mod name;
mod network;
mod network6;
mod process;
mod release;
mod route;
mod service;
mod stack;
mod standalone;
mod volume_policy;

pub use cluster::validate_cluster;
pub use container::validate_image;
pub use content_spec::validate_content_spec;
pub use mount::{validate_mount_target, validate_volume_name, validate_volume_options};
pub use name::{validate_name, validate_stack_name};
pub use network::{validate_local_network, validate_network, validate_no_overlap};
pub use network6::validate_ipv6_in_swarm;
pub use process::validate_ulimit;
pub use route::check_route;
pub use service::validate_service;
pub use stack::validate_stack;
pub use standalone::{validate_container_name, validate_named_network, validate_standalone};
pub use volume_policy::check_volume_policy;
