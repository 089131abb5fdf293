//! The control groups of containers: quotas, usage, and the processes in them.

pub(crate) mod processes;
pub(crate) mod quota;
pub(crate) mod usage;
