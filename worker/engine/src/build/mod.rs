//! Runs the steps of image builds on the engine.
//!
//! Each command runs in a standalone container on top of the layers so far. What overlayfs wrote for it becomes the next
//! layer ([`skep_image::BuildLayers`]).

mod command;
mod context;
mod download;
mod kept_contexts;
mod machine;
mod prune;
mod targets;

pub use context::BuildContext;
pub use kept_contexts::KeptContexts;
pub use machine::BuildMachine;
