//! The keeper process, parent of every container: a single thread with an epoll loop. It answers requests,
//! copies output into logs and records how containers end. Nothing in it may block.

mod alarm;
mod connection;
mod container;
mod execs;
mod exits;
mod freezes;
mod lease;
mod lifecycle;
mod migration;
mod options;
mod output;
mod rehearsal;
mod requests;
mod seal;
mod server;
mod socket;
mod sources;
mod upgrade;

pub use options::Options;
pub use server::run;
