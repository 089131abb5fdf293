//! The configuration of a container for the keeper: everything needed to create it, nothing about where it
//! came from.

mod capabilities;
mod container;
mod hook;
mod mount;
mod process;
mod resources;
mod seccomp;
mod seccomp_json;

pub use capabilities::{CapabilitySet, DEFAULT_CAPABILITIES};
pub(crate) use container::is_cgroup_path;
pub use container::{
    ContainerConfig, LogConfig, Neighbours, Network, NodeNamespaces, masked_paths, readonly_paths,
};
pub use hook::Hook;
pub use mount::RootFs;
pub use mount::{Bind, Mount, Propagation, Recursion};
pub use process::{Capabilities, ProcessConfig, Rlimit};
pub use resources::{Device, DeviceKind, DeviceRule, Resources, Throttle};
pub use seccomp::{ArgumentTest, CallAnswer, CallRule, Comparison, Seccomp, SeccompProfile};
