//! The daemon's options, and the directories and defaults that follow from them.

pub(crate) mod directories;
pub(crate) mod firewall_mode;
pub(crate) mod options;
