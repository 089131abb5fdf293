//! What `node add`, `node reboot` and `swarm upgrade` share: they work on hosts over ssh.
//!
//! ```text
//! host.rs      logs in to a host, becomes root, and runs scripts there
//! scripts.rs   those scripts; they need a POSIX shell and the usual tools of Linux
//! facts.rs     what a host says about itself
//! binaries.rs  finds the binary or package for a host
//! consent.rs   shows a plan, and asks
//! members.rs   the hosts of all nodes of a swarm; health.rs: whether one of them may go down
//! lock.rs      lets one command at a time take nodes down
//! ```

mod binaries;
mod consent;
mod facts;
mod health;
mod host;
mod lock;
mod members;
pub(super) mod scripts;

pub(super) use binaries::{Binaries, Binary, BinaryFlags};
pub(super) use consent::{Consent, refuse};
pub(super) use facts::{Facts, Lines};
pub(super) use health::{get_after_restart, patiently, trouble, within};
pub(super) use host::{Host, Logins, together};
pub(super) use lock::Lock;
pub(super) use members::{Member, Members, SshFlags};
