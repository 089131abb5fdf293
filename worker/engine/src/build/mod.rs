//! Runs the steps of image builds on the engine.
//!
//! Each command runs in a standalone container on top of the layers so far. What overlayfs wrote for it becomes the next
//! layer ([`skep_image::BuildLayers`]).

mod command;
mod download;
mod machine;
mod prune;
mod targets;

pub use machine::BuildMachine;
