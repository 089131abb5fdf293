//! The calls for tasks on any node: lists, files, forwarded ports and one-off commands.

pub(crate) mod files;
pub(crate) mod list;
pub(crate) mod one_off;
pub(crate) mod port_forward;
