//! The container engine of one node: implements the executor's traits with images, containers and their
//! network.
//!
//! Another process, the keeper, owns the containers. So the engine may stop and start again at any time: it
//! reads what exists from the keeper and from the containers' own directories. It knows nothing of gRPC or
//! managers.
//!
//! ```text
//! Engine ── executor.rs, controller.rs   the executor's traits
//!   ├─ keeper.rs        calls to the keeper process, and starting it
//!   ├─ exits.rs         the stream of containers' ends
//!   ├─ registry.rs      the known containers and their state
//!   ├─ recipe.rs        task assignment + image -> keeper's configuration (no I/O)
//!   ├─ api_socket.rs    the API for programs in containers
//!   ├─ isolation.rs     how far a container is isolated from its node
//!   ├─ apparmor/        profiles for containers; node_defaults.rs adds them, and the default ulimits
//!   ├─ cdi/             devices that files of their vendors describe
//!   ├─ task_spec.rs, mounts.rs, programs.rs   parts of it: templates, mounts, checks and hooks (no I/O)
//!   ├─ find_image.rs    a container's image: the node's own, or pulled; pulls.rs delays pulls that failed
//!   ├─ process.rs       a container's process: start, signals, end
//!   ├─ run_program.rs   programs run in a container besides its main process
//!   ├─ health/          health checks
//!   ├─ volumes/         folders that outlive containers
//!   ├─ local_networks/  networks of this node alone
//!   ├─ standalone/      standalone containers, which belong to no task
//!   ├─ workshop/        runs the steps of image builds; commit.rs makes an image of a container
//!   ├─ files/           copies a container's files, and compares them with its image
//!   ├─ processes.rs     lists a container's processes
//!   ├─ usage.rs         measures what a container uses
//!   ├─ directory.rs     a container's files on disk; damage.rs: records that cannot be read
//!   ├─ adopt.rs         containers that a previous daemon left
//!   ├─ disk_space.rs    whether disk and open files allow another container
//!   ├─ leaving.rs       stops all containers before the host shuts down
//!   ├─ checkup.rs       checks of the host for `skep doctor`, with confinement_check.rs
//!   ├─ forwarding/      output that goes to a log server
//!   └─ logs.rs          reading and following logs
//! ```

mod adopt;
mod api_socket;
mod apparmor;
mod calls;
mod cdi;
mod checkup;
mod commit;
mod confinement_check;
mod container;
mod container_network;
mod container_state;
mod contents;
mod controller;
mod damage;
mod descriptors;
mod directory;
mod disk_space;
mod engine;
mod error;
mod event;
mod exec;
mod executor;
mod exits;
mod files;
mod find_image;
mod forwarding;
mod health;
mod host_facts;
mod image_volumes;
mod isolation;
mod keeper;
mod last_lines;
mod leaving;
mod listening;
mod local_networks;
mod logs;
mod mounts;
mod network_connections;
mod node_defaults;
mod ports;
mod process;
mod processes;
mod programs;
mod pulls;
mod recipe;
mod registry;
mod run_program;
mod standalone;
mod swarm_images;
mod task_spec;
mod usage;
mod volumes;
mod workshop;

pub use api_socket::ApiListeners;
pub use apparmor::shown_profile;
pub use calls::ReportCalls;
pub use checkup::{check_host, unreadable_images};
pub use confinement_check::check_confinement;
pub use container::{Container, ContainerInfo};
pub use container_network::{HostPort, NetworkConnection, StoredDns};
pub use container_state::{ContainerState, Phase};
pub use damage::Damage;
pub use disk_space::DiskSpace;
pub use engine::{Engine, EngineOptions};
pub use error::EngineError;
pub use event::{EngineEvent, EngineEvents};
pub use executor::EngineExecutor;
pub use files::{ContainerFile, RootFiles, Unpacking};
pub use forwarding::{ForwardTarget, GelfTarget, SyslogTarget};
pub use health::{Health, HealthPlan, HealthResult, HealthStatus};
pub use host_facts::read_host_facts;
pub use local_networks::default_network;
pub use logs::{LogLines, LogRequest};
pub use mounts::StoredMount;
pub use ports::port_in_use;
pub use processes::PROCESS_TITLES;
pub use programs::Programs;
pub use skep_keeper::log::{LogLine, Stream as LogOrigin};
pub use skep_keeper::{raise_open_files, restore_open_files};
pub use skep_network::{FirewallMode, check_basics, check_node_ports, check_port, check_published_ports};
pub use skep_network::{host_ranges, is_container_link};
pub use standalone::{
    AssignedAddresses, AttachError, Attachments, Console, LimitsUpdate, Restarts, StandaloneRecord,
    StoredMode, StoredNetwork, StoredSurroundings,
};
pub use swarm_images::SwarmImages;
pub use usage::{Interface, Usage};
pub use volumes::Volume;
pub use workshop::BuildMachine;
