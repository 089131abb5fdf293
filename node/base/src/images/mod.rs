//! This node's part in keeping the images of services available.

pub mod exchange;
pub(crate) mod jobs;
pub mod needed;
pub(crate) mod pulled;
