//! Walks, measures and removes directory trees that others made.
//!
//! A container can nest directories deeper than any stack, path or descriptor limit allows. So nothing here recurses or
//! builds paths, and a walk holds a constant number of descriptors. Symbolic links are never followed.
//!
//! All calls block.

mod cursor;
mod remove;
mod size;
mod walk;

#[cfg(test)]
mod trees_test;

pub use cursor::Cursor;
pub use remove::{remove, remove_at};
pub use size::size_bytes;
pub use walk::{Walk, WalkEvent};
