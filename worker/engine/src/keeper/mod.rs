//! The engine's side of the keeper process: calls to it, the descriptors that it holds, and the lease that it enforces.

pub(crate) mod client;
pub(crate) mod descriptors;
pub(crate) mod lease;
