//! Makes one tree of all files of a stack: those that the caller gives, and those that they refer to.
//!
//! ```text
//! merger.rs    the steps for each file, in Compose's order
//! resets.rs    `!reset` and `!override`
//! include.rs   `include`
//! extends.rs   `extends`
//! overlay.rs   what a later value does to an earlier one
//! ```

mod extends;
mod include;
mod merger;
mod overlay;
mod resets;

pub(crate) use merger::{has_variables, merge};
pub(crate) use overlay::mount_point;
