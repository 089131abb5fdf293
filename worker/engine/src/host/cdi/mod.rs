//! Devices with all that a container needs to use them, as files of their vendors describe them: the Container Device
//! Interface (<https://github.com/cncf-tags/container-device-interface/blob/main/SPEC.md>).
//!
//! ```text
//! file.rs    text -> what one file says
//! store.rs   reads the files of the node's directories; known.rs says which one counts
//! choose.rs  what a user asked for -> full names of devices
//! edits.rs   adds a device to the keeper's configuration
//! ```
//!
//! The files are read at each start of a container: they change with the driver's version.

mod choose;
mod edits;
mod error;
mod file;
pub(crate) mod known;
mod store;

pub(crate) use store::CdiStore;
