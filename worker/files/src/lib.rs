//! The basics of files: replaces them durably, reads their extended attributes, and walks, measures and removes directory
//! trees that others made.
//!
//! A container can nest directories deeper than any stack, path or descriptor limit allows. So [`Walk`] neither recurses nor
//! builds paths, and holds a constant number of descriptors. Symbolic links are never followed. A caller that needs a fixed
//! order moves a [`Cursor`] along [`sorted_names`]. [`PathWalk`] is for trusted trees, such as a user's project.
//!
//! All calls block.

mod alignment;
mod cursor;
mod durable;
mod names;
mod overlay;
mod path_walk;
mod remove;
mod size;
mod walk;
mod xattrs;

#[cfg(test)]
mod trees_test;

pub use alignment::{PAGE_BYTES, page_padding};
pub use cursor::Cursor;
#[cfg(target_os = "linux")]
pub use durable::sync_file_system;
pub use durable::{rename_synced, replace, replace_private, sync_directory, sync_parent, temporary_path};
pub use names::{names, sorted_names};
pub use overlay::LowerReferences;
pub use path_walk::{PathEntry, PathWalk};
pub use remove::{remove, remove_at};
pub use size::size_bytes;
pub use walk::{Walk, WalkEvent};
pub use xattrs::{SELINUX_LABEL, Xattrs, entry_path};
