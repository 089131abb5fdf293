//! The container engine of one node: implements the executor's traits with images, containers and their
//! network.
//!
//! Another process, the keeper, owns the containers. So the engine may stop and start again at any time: it
//! reads what exists from the keeper and from the containers' own directories. It knows nothing of gRPC or
//! managers.
//!
//! Each directory uses only those below it:
//!
//! ```text
//! tasks/         the executor's traits: a task as a container
//! build/         runs the steps of image builds in containers
//! doctor/        checks of the host for `skep doctor`
//! engine.rs      opens the parts below, and ends them
//! volume_data/   points in time of volumes, their replicas, restores
//! containers/    creates, runs and removes containers
//! host/          facts, disk space, AppArmor and devices of this machine
//! images/        finds images, and gets them from registries and other nodes
//! volumes/       directories that outlive containers
//! networks/      the node's own networks, ports, and the containers' links
//! keeper/        calls to the keeper process, and the lease that it enforces
//! ```

#![expect(clippy::disallowed_methods, clippy::disallowed_types, reason = "never simulated")]

mod build;
mod containers;
mod doctor;
mod engine;
mod error;
mod event;
mod host;
mod images;
mod keeper;
mod networks;
mod options;
mod tasks;
mod volume_data;
mod volumes;

pub use build::{BuildContext, BuildMachine, KeptContexts};
pub use containers::Containers;
pub use containers::cgroups::processes::PROCESS_TITLES;
pub use containers::cgroups::usage::{Interface, Usage, UsageMeter};
pub use containers::exec::console::{Console, Consoles};
pub use containers::exec::run_program::ContainerExec;
pub use containers::files::commit::ContainerCommits;
pub use containers::files::view::ContainerFiles;
pub use containers::files::{ContainerFile, RootFiles, Unpacking};
pub use containers::lifecycle::process::ProcessControl;
pub use containers::logs::forwarding::SyslogServer;
pub use containers::logs::read::{ContainerLogs, LogLines, LogRequest};
pub use containers::model::container::{Container, ContainerInfo, Damage};
pub use containers::model::health::{Health, HealthResult, HealthStatus};
pub use containers::model::health_plan::HealthPlan;
pub use containers::model::host_settings::StoredHostSettings;
pub use containers::model::log_address::LogAddressError;
pub use containers::model::log_target::{ForwardTarget, GelfTarget, JournaldTarget, SyslogTarget};
pub use containers::model::programs::Programs;
pub use containers::model::restart_policy::{Restarts, StoredMode};
pub use containers::model::standalone::{StandaloneRecord, StoredNetwork};
pub use containers::model::state::{ContainerState, Phase};
pub use containers::standalone::connect::StandaloneNetworks;
pub use containers::standalone::create::StandaloneContainers;
pub use containers::standalone::{AssignedAddresses, Attachments, LimitsUpdate};
pub use containers::store::records::ContainerStore;
pub use doctor::boot::check_start_at_boot;
pub use doctor::checkup::{check_host, unreadable_images};
pub use doctor::configuration::{INVALID_CONFIGURATION, check_configuration, configuration_error};
pub use doctor::confinement::check_confinement;
pub use engine::Engine;
pub use error::{AttachError, EngineError};
pub use event::{EngineEvent, EngineEvents};
pub use host::disk_space::DiskSpace;
pub use host::disk_users::DiskUser;
pub use host::downtime::SIGN_OF_LIFE;
pub use host::facts::read_host_facts;
pub use host::kernel::missing_kernel_features;
pub use images::{ImageSearch, Images, SwarmImages};
pub use networks::{HostPort, NetworkConnection, Networks, StoredDns, default_network, port_in_use};
pub use options::{ApiCalls, ApiListeners, EngineOptions};
pub use skep_keeper::log::{LogLine, Stream as LogOrigin};
pub use skep_keeper::{raise_open_files, restore_open_files};
pub use skep_network::{
    FirewallMode, UnreachableTasks, check_basics, check_client_port, check_node_ports, check_port,
    check_published_ports, firewall_mode_after_upgrade, host_ranges, is_container_link,
};
pub use tasks::EngineExecutor;
pub use volume_data::{
    BackupCommand, Lineages, Point, PointOptions, Progress, SendRequest, Sent, Source, Staging,
    StoppedVolumes, VolumeData,
};
pub use volumes::stored_mount::StoredMount;
pub use volumes::{KEPT_FROM, Volume, Volumes, disk_of};
