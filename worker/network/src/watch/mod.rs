//! Hears from the kernel when another program changes the host's network, so that ours is restored at once.
//!
//! An announcement only says where to look. What is wrong is found by the audit (`host/audit`) and by
//! `firewall/exceptions.rs`, which also run at intervals in case one is missed.

mod announcements;
mod change;
mod watcher;

pub(crate) use watcher::Watcher;
