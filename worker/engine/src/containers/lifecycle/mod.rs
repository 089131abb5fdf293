//! Starts, pauses and stops the processes of containers, notices their exits, and cleans up after them.

pub(crate) mod cleanup;
pub(crate) mod exits;
pub(crate) mod process;
pub(crate) mod shutdown;
