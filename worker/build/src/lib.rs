//! Builds images from Dockerfiles, on a [`BuildHost`] that runs commands and stores layers.
//!
//! [`build`] reads the Dockerfile, builds the stages that the target needs, those that do not depend on each other at
//! the same time, and has the build host make the image. What a step made is found again by the content that it depends
//! on: see [`BuildHost::remembered`].

#![cfg_attr(test, expect(clippy::disallowed_methods, reason = "never simulated"))]

mod accounts;
mod agent;
mod archive;
mod arguments;
mod attributes;
mod blocking;
mod build;
mod build_host;
mod cache;
mod clock;
mod context_file;
mod copy;
mod digest;
mod dirs;
mod duplicate;
mod entry;
mod environment;
mod error;
mod file_digests;
mod image;
mod inputs;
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
mod secret;
mod settings;
mod stage;
mod state;
mod transfer;
mod tree;
mod wildcard;
mod workdir;

#[cfg(test)]
mod tests;

pub use build::build;
pub use build_host::{Base, BuildHost, Download, LayerId, MountSource, NewImage, RunMount, RunRequest, View};
pub use context_file::{decode_file, read_dockerfile};
pub use error::BuildError;
pub use file_digests::FileDigests;
pub use keyring::Keyring;
pub use output::{BuildStep, Channel, Output, Progress, StepOutput};
pub use request::{BuildRequest, Built, NamedContext, Platform};
pub use secret::Secret;
pub use skep_dockerfile::{Network, Position, Problem};
