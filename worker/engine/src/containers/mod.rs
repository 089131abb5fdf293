//! The containers of this node, of tasks and standalone ones alike.
//!
//! Each part uses only those below it:
//!
//! ```text
//! parts.rs          `Containers` connects the parts; adopt.rs takes over what a previous daemon left
//! standalone/       what only containers without a task have: names, restart policies, further networks
//! files/            copies a container's files, compares them with its image, and commits them
//! creation/         from a spec and an image to a process that waits for its start
//! lifecycle/        starts, pauses and stops processes, and cleans up after them
//! health_check.rs   runs health checks
//! open_ports.rs     whether a container listens
//! exec/             commands, hooks, consoles and connections in running containers
//! logs/             reads logs, and forwards them to log servers
//! cgroups/          quotas, usage, and lists of processes
//! dependencies.rs   what the parts above are made from
//! api_socket.rs     the API for programs in containers
//! secrets/          the files of secrets and configs
//! store/            the containers in memory and on disk
//! model/            what the engine knows of one container
//! ```

mod adopt;
pub(crate) mod api_socket;
pub(crate) mod cgroups;
pub(crate) mod creation;
pub(crate) mod dependencies;
pub(crate) mod exec;
pub(crate) mod files;
pub(crate) mod health_check;
pub(crate) mod lifecycle;
pub(crate) mod logs;
pub(crate) mod model;
pub(crate) mod open_ports;
pub(crate) mod parts;
pub(crate) mod secrets;
pub(crate) mod standalone;
pub(crate) mod store;

pub use parts::Containers;
