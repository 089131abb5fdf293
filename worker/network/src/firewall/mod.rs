//! Lets the containers' packets through the host's other firewalls.
//!
//! The kernel passes a packet only if every firewall accepts it, so a rule in our own nft table cannot undo a drop by
//! another one. Each firewall therefore gets what our links need in its own terms, and through its own program:
//!
//! | firewall                                    | what it gets |
//! |---------------------------------------------|---|
//! | iptables, with it ufw and Docker (`iptables/`) | chains named `SKEP-*`, after the operator's rules and before the default |
//! | firewalld (`firewalld.rs`)                  | our links in the zone `trusted`, at runtime and permanently (`permanent_zone.rs`) |
//!
//! This is safe because our own table keeps containers closed to everything but published ports. A host without such a
//! firewall runs no program.

mod exceptions;
mod firewalld;
mod iptables;
mod listing;
mod mode;
mod permanent_zone;
mod program;
mod survey;

pub(crate) use exceptions::Exceptions;
use firewalld::Firewalld;
pub(crate) use iptables::{Builtin, Filter, LOCK_DIRECTORY, LOCK_NAME};
pub(crate) use listing::Listing;
pub use mode::FirewallMode;
pub(crate) use survey::{DetectedFirewalls, is_known_table};

/// All our links, in the notation of iptables and firewalld: those of containers, `skep-vx`, `skep-wg` and `skep-wg-vx`.
pub(crate) const LINKS: &str = "sk+";
