//! Makes one tree of all files of a stack: those that the caller gives, and those that they refer to.
//!
//! ```text
//! project.rs   the steps for each file, in Compose's order; `include`
//! merger.rs    reads and prepares single files
//! resets.rs    `!reset` and `!override`
//! extends.rs   `extends`
//! overlay.rs   what a later value does to an earlier one
//! ```

mod extends;
mod merger;
mod overlay;
mod project;
mod resets;

pub(crate) use merger::has_variables;
pub(crate) use overlay::mount_point;
pub(crate) use project::merge;
