//! Builds images from Dockerfiles, on a [`Workshop`] that runs commands and stores layers.
//!
//! [`build`] reads the Dockerfile, builds the stages that the target needs, those that do not depend on each other at
//! the same time, and has the workshop make the image. What a step made is found again by the content that it depends
//! on: see [`Workshop::remembered`].

mod accounts;
mod archive;
mod arguments;
mod attributes;
mod build;
mod cache;
mod clock;
mod context_file;
mod copy;
mod digest;
mod duplicate;
mod entry;
mod environment;
mod error;
mod folders;
mod image;
mod keyring;
mod layer;
mod mode;
mod mounts;
mod origin;
mod output;
mod ports;
mod remote;
mod request;
mod rooted;
mod run;
mod scratch;
mod settings;
mod stage;
mod state;
mod transfer;
mod tree;
mod wildcard;
mod workdir;
mod workshop;

#[cfg(test)]
mod tests;

pub use build::build;
pub use context_file::{decode_file, read_dockerfile};
pub use error::BuildError;
pub use keyring::Keyring;
pub use output::{Channel, Output, Progress, Step, StepOutput};
pub use request::{BuildRequest, Built, Platform, Secret};
pub use skep_dockerfile::{Network, Position, Problem};
pub use workshop::{Base, Download, LayerId, MountSource, NewImage, RunMount, RunRequest, View, Workshop};
