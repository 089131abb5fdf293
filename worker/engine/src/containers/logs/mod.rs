//! Reads and follows containers' logs, and forwards them to log servers.

pub(crate) mod forwarding;
pub(crate) mod last_lines;
pub(crate) mod read;
