//! Copies files out of and into containers, whether they run or not.
//!
//! ```text
//! sizes.rs             how much containers and volumes hold
//! view.rs              a container's root, with what is mounted in it
//! commit.rs            makes an image of a container
//! copy.rs              files as archives
//! whole.rs             the whole root file system, and how it differs from the image
//! new_directories.rs   directories of the host that are created for a container
//! ```
//!
//! A container may change its files and links meanwhile. The kernel resolves every path inside its root, so that no link
//! leads to files of the node.

pub(crate) mod commit;
mod copy;
mod new_directories;
mod sizes;
pub(crate) mod view;
mod whole;

pub use copy::{ContainerFile, Unpacking};
pub use whole::RootFiles;
