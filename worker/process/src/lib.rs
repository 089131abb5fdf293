//! What the processes that outlive the daemon have in common: the proxy, the fallback DNS server, and WireGuard in user space.

pub mod channel;
mod start;
mod unprivileged;

pub use start::{NOBODY, detach, drop_privileges, own_build};
pub use unprivileged::{run_helper, start_helper};
