//! The proxy process.
//!
//! The first thread follows the daemon's orders. Each other thread has a runtime of its own, and keeps a
//! connection from its first byte to its last, so that requests share almost nothing between CPUs.

mod accept;
mod access_log;
mod connection;
mod limiter;
mod orders;
mod proxy_protocol;
mod shared;
mod start;
mod system;
mod thread;
mod tls;

pub(crate) use access_log::Line;
pub(crate) use shared::ProcessState;
pub use start::run;
pub(crate) use thread::{Phase, Thread};
