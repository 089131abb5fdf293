//! The daemon's options, and the directories and defaults that follow from them.

pub mod directories;
pub(crate) mod firewall_mode;
pub mod options;
