//! Starts, pauses and stops the processes of containers, notices their exits, and cleans up after them.

pub(crate) mod after_exit;
pub(crate) mod cleanup;
pub(crate) mod drain;
pub(crate) mod exits;
pub(crate) mod process;
pub(crate) mod shutdown;
