//! This node's part in keeping the images of services available.

pub(crate) mod exchange;
pub(crate) mod jobs;
pub(crate) mod needed;
pub(crate) mod pulled;
