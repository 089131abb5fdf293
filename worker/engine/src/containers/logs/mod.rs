//! Reads and follows containers' logs, forwards them to log servers, and keeps those of tasks.

pub(crate) mod forwarding;
mod kept;
pub(crate) mod last_lines;
pub(crate) mod read;
