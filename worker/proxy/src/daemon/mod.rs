//! The daemon's side of the proxy.
//!
//! Each process has a control socket with its generation in the name. The highest generation accepts
//! connections; the others finish theirs. To replace a process, the daemon fetches its listening sockets,
//! starts the next generation with them, and then retires it. Both accept in between, so no connection is
//! refused, and a daemon that dies at any step leaves a proxy that serves.

mod directory;
mod launch;
mod listener;
mod options;
mod processes;
mod proxy;
mod stored;
mod totals;

pub use options::Options;
pub use proxy::Proxy;
