//! Specs: the settings that users give for services, networks and other objects.

mod acme;
mod backup_scope;
mod balance;
mod cluster;
mod compose_rules;
mod constraint;
mod container;
mod content;
mod content_reference;
mod conventions;
mod dependency;
mod endpoint;
mod grant;
mod health;
mod home;
mod hook;
mod host_settings;
mod isolation;
mod kept_data;
mod link_options;
mod log_files;
mod mount;
mod neighbours;
mod network;
mod new_subpath;
mod node;
mod one_off;
mod operator_settings;
mod overlap;
mod placement;
mod process;
mod project_file;
mod project_path;
mod pull_policy;
mod resources;
mod restart;
mod restriction;
mod rights;
mod route;
mod schedule;
mod service;
mod service_mode;
mod setting_labels;
mod settings;
mod stack;
mod standalone;
mod step;
mod ticks;
mod update;
mod volume_policy;

pub use acme::{DnsProvider, DnsProviderKind, ExternalAccount};
pub use backup_scope::{BACKUP_EXCLUDE_LABEL, BACKUP_INCLUDE_LABEL};
pub use balance::{BALANCE_LABEL, Balance, PREFER_LOCAL_LABEL};
pub use cluster::ClusterSpec;
pub use compose_rules::ADDRESSES_LABEL;
pub use constraint::{Constraint, NodeProperty};
pub use container::ContainerSpec;
pub use content::ContentSpec;
pub use content_reference::{ConfigReference, ContentReference, FileTarget, SecretReference};
pub use conventions::{COMPOSE_LABEL, Conventions, DEFAULT_ORDER_LABEL, DEFAULT_RESTART_LABEL};
pub use dependency::{Dependency, DependencyCondition};
pub use endpoint::{EndpointMode, EndpointSpec, PortConfig, PortMode, Protocol};
pub use grant::{Grant, GrantKind};
pub use health::{HealthCheck, HealthTest};
pub use home::{DOCKER_SOCKETS, HOME_LABEL};
pub use hook::Hook;
pub use host_settings::{
    DeviceKind, DeviceRule, DiskLimit, DiskLimitKind, HostSettings, Shares, VendorDevice,
};
pub use isolation::{Device, NamespaceMode, NetworkMode, SeccompMode};
pub use kept_data::{
    BindingRule, DISPOSABLE_LABEL, DataMount, KEEP_DATA_LABEL, MountRole, PROJECT_NODE_LABEL,
    PROJECT_PATHS_LABEL, RELATIVE_PATHS_LABEL, is_scratch_path,
};
pub use link_options::LinkOptions;
pub use log_files::{LOG_DRIVERS, LogFiles};
pub use mount::{Mount, MountKind, Propagation, Recursion, VolumeMount};
pub use neighbours::{Neighbours, SharedMemory, VolumesFrom};
pub use network::{LocalAddressing, NetworkSpec, NetworkTarget, ServiceNetwork};
pub use new_subpath::NewSubpath;
pub use node::{Availability, NodeSpec};
pub use one_off::OneOff;
pub use operator_settings::{OperatorSettings, STOPPED_LABEL, SUSPENDED_LABEL};
pub use placement::{Placement, Platform};
pub use process::{DnsConfig, LogDriver, Ulimit};
pub use project_file::ProjectFile;
pub use project_path::{DataPath, DeployedPaths, project_volume, shown_relative};
pub use pull_policy::PullPolicy;
pub use resources::{GenericCount, GenericResource, GenericValue, Limits, Reservations, Resources};
pub use restart::{RestartCondition, RestartPolicy};
pub use rights::{Rights, Role, name_matches};
pub use route::{
    Canary, ForwardAuth, RESERVED_DOMAINS, RateLimit, RedirectPattern, Route, address_range, host_matches,
    is_private_name, is_reserved_name,
};
pub use schedule::{RunOverlap, Schedule};
pub use service::{ServiceSpec, TaskSpec};
pub use service_mode::ServiceMode;
pub use setting_labels::SETTING_LABELS;
pub use settings::{
    Compound, DAILY_BACKUPS_MIN, HIDDEN, HOST_SETTINGS, JsonField, SERVICE_SETTINGS, SettingRow,
};
pub use stack::{ReleasePolicy, STACK_LABEL, StackContent, StackSpec};
pub use standalone::{
    ImageCommand, ImageMount, NamedNetwork, RequestedNetwork, RestartMode, StandaloneNetwork, StandaloneSpec,
};
pub use step::PreStartStep;
pub use ticks::Ticks;
pub use update::{FailureAction, UpdateConfig, UpdateOrder};

/// Names and values that users attach to objects.
pub type Labels = std::collections::BTreeMap<String, String>;
pub use volume_policy::{BackupPolicy, Retention, VolumePolicy};
