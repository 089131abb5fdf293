//! The container engine of one node: implements the executor's traits with images, containers and their
//! network.
//!
//! Another process, the keeper, owns the containers. So the engine may stop and start again at any time: it
//! reads what exists from the keeper and from the containers' own directories. It knows nothing of gRPC or
//! managers.
//!
//! ```text
//! engine.rs      opens the four parts, and ends them
//! containers/    makes, runs and removes containers; uses the next three
//! images/        finds images, and gets them from registries and other nodes
//! volumes/       directories that outlive containers
//! volume_data/   points in time of volumes, their replicas, restores
//! networks/      the node's own networks, ports, and the containers' links
//! tasks/         the executor's traits: a task as a container
//! build_host/      runs the steps of image builds in containers
//! keeper.rs      calls to the keeper process, and starting it
//! lease.rs       the lease without which some tasks must not run
//! disk_space.rs  whether disk and open files allow another container
//! checkup.rs     checks of the host for `skep doctor`, with confinement_check.rs
//! ```

mod build_host;
mod checkup;
mod confinement_check;
mod containers;
mod descriptors;
mod disk_space;
mod engine;
mod error;
mod event;
mod host_facts;
mod host_id;
mod images;
mod keeper;
mod lease;
mod networks;
mod sizes;
mod stored_mount;
mod tasks;
mod volume_data;
mod volumes;

pub use build_host::BuildMachine;
pub use checkup::{check_host, unreadable_images};
pub use confinement_check::check_confinement;
pub use containers::Containers;
pub use containers::api_socket::ApiListeners;
pub use containers::apparmor::shown_profile;
pub use containers::container::{Container, ContainerInfo};
pub use containers::damage::Damage;
pub use containers::files::{ContainerFile, RootFiles, Unpacking};
pub use containers::forwarding::{ForwardTarget, GelfTarget, JournaldTarget, SyslogServer, SyslogTarget};
pub use containers::health::{Health, HealthPlan, HealthResult, HealthStatus};
pub use containers::logs::{LogLines, LogRequest};
pub use containers::making::StoredHostSettings;
pub use containers::making::programs::Programs;
pub use containers::processes::PROCESS_TITLES;
pub use containers::standalone::{
    AssignedAddresses, AttachError, Attachments, Console, LimitsUpdate, Restarts, StandaloneRecord,
    StoredMode, StoredNetwork,
};
pub use containers::state::{ContainerState, Phase};
pub use containers::usage::{Interface, Usage};
pub use disk_space::DiskSpace;
pub use engine::{Engine, EngineOptions};
pub use error::EngineError;
pub use event::{EngineEvent, EngineEvents};
pub use host_facts::read_host_facts;
pub use images::{Images, SwarmImages};
pub use networks::{HostPort, NetworkConnection, Networks, StoredDns, default_network, port_in_use};
pub use skep_keeper::log::{LogLine, Stream as LogOrigin};
pub use skep_keeper::{raise_open_files, restore_open_files};
pub use skep_network::{FirewallMode, check_basics, check_node_ports, check_port, check_published_ports};
pub use skep_network::{host_ranges, is_container_link};
pub use stored_mount::StoredMount;
pub use tasks::{ApiCalls, EngineExecutor};
pub use volume_data::{Point, PointOptions, Progress, Sending, Sent, Source, Staging, VolumeData};
pub use volumes::{KEPT_FROM, Volume, Volumes};
