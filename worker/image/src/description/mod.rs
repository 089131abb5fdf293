//! What describes an image, apart from its files.
//!
//! ```text
//! image.rs          an image as callers see it
//! config.rs         its configuration file
//! changes.rs        changes to that, written as Dockerfile instructions
//! health_change.rs  the instruction HEALTHCHECK
//! history.rs        the steps that created it
//! origin.rs         whether a registry has it
//! platform.rs       operating system and architecture
//! digest.rs         the digests that name images and layers
//! ```

pub(crate) mod changes;
pub(crate) mod config;
pub(crate) mod digest;
pub(crate) mod health_change;
pub(crate) mod history;
pub(crate) mod image;
pub(crate) mod origin;
pub(crate) mod platform;
