//! A process that answers the containers' DNS queries while the daemon is dead or hangs.
//!
//! Every second, the daemon sends it what has changed: names, and containers with their sockets (`handle.rs`, `messages.rs`). It reads
//! the sockets only while these messages do not come (`process.rs`). So no start of a container waits for it, and its failure harms
//! nothing while the daemon works.

mod handle;
mod messages;
mod process;

pub(crate) use handle::Fallback;
pub use process::{DNS_ARGUMENT, run_dns};
