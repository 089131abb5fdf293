//! Runs the steps of image builds on the engine.
//!
//! Each command runs in a standalone container on top of the layers so far. What overlayfs wrote for it becomes the next
//! layer ([`skep_image::BuildLayers`]).

mod command;
mod download;
mod left;
mod machine;
mod prune;
mod targets;
mod view;

pub(crate) use left::remove_left;
pub use machine::BuildMachine;
pub(crate) use view::sweep;
