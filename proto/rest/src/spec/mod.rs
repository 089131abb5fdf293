//! A service's spec in the format of Docker's API, with one file for each part.

mod container;
mod convert;
mod dependency;
mod endpoint;
mod extensions;
mod file_reference;
mod health;
mod host_config;
mod isolation;
mod mount;
mod mount_options;
mod placement;
mod process;
mod project_file;
mod release;
mod resources;
mod restart;
mod route;
mod service;
mod service_mode;
mod task;
#[cfg(test)]
mod tests;
mod update;
mod volume_policy;

pub use container::ContainerSpec;
pub use dependency::Dependency;
pub use endpoint::{EndpointSpec, PortConfig};
pub use file_reference::{ConfigFile, FileTarget, SecretReference};
pub use health::HealthConfig;
pub use host_config::*;
pub(crate) use isolation::namespace;
pub use isolation::{AppArmor, Device, Seccomp};
pub use mount::Mount;
pub use mount_options::{BindOptions, ImageOptions, TmpfsOptions, VolumeDriver, VolumeOptions};
pub use placement::{Placement, PlacementPreference, SpecPlatform, SpreadOver};
pub use process::{DnsConfig, Hook, Privileges, TaskLogDriver, Ulimit};
pub use project_file::ProjectFile;
pub use release::{ReleasePolicy, Schedule, Step};
pub use resources::{
    DiscreteResource, GenericResource, LimitResources, NamedResource, ReservationResources,
    ResourceRequirements,
};
pub use restart::RestartPolicy;
pub use route::{Canary, ForwardAuth, RateLimit, RedirectPattern, Route, RouteSecret};
pub use service::ServiceSpec;
pub use service_mode::{Nothing, Replicated, ReplicatedJob, ServiceMode};
pub use task::{NetworkAttachmentConfig, TaskSpec};
pub use update::UpdateConfig;
pub use volume_policy::{BackupPolicy, VolumePolicy};

use convert::{filled, is_zero, nanos};
