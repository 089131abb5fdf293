//! What the processes that outlive the daemon have in common: the proxy, the fallback DNS server, and WireGuard in user space.

pub mod channel;
mod helper;
mod start;

pub use helper::{run_helper, start_helper};
pub use start::{NOBODY, detach, drop_privileges, own_build};
