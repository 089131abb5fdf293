//! Standalone containers: created on this node by a user's request, and not part of a service.
//!
//! Unlike a task's container, such a container stays until it is removed and can be started many times. Its
//! record, with everything the keeper needs to create it, is therefore on disk before its creation is
//! acknowledged. The keeper knows it only from a start to the end of that run.
//!
//! ```text
//! create.rs    spec -> record; settings.rs adds what only these containers have (no I/O)
//! platform.rs, volumes_from.rs   what a spec may ask of its image and of other containers
//! start.rs     addresses (addresses.rs), then the process
//! connect.rs   other networks
//! update.rs    other names, limits and restart policies
//! end.rs       stop, kill, restart and wait
//! restart.rs   starts containers again, as their policies say
//! remove.rs    one, or all that do not run
//! ```
//!
//! For addresses on networks of the swarm, the node asks the leader first (`node/base/src/member/attachments.rs`,
//! `manager/src/dispatcher/attachments`). It gives them back when the container ends.

pub(crate) mod addresses;
mod attachments;
pub(crate) mod connect;
pub(crate) mod create;
mod end;
mod platform;
mod remove;
pub(crate) mod restart;
pub(crate) mod settings;
mod start;
mod update;
mod volumes_from;

pub use attachments::{AssignedAddresses, Attachments};
pub(crate) use settings::mount_image;
pub use update::LimitsUpdate;
