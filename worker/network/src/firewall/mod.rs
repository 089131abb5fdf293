//! Lets the containers' packets through the host's other firewalls.
//!
//! The kernel passes a packet only if every firewall accepts it, so a rule in our own nft table cannot undo a drop by
//! another one. Each firewall therefore gets what our links need in its own terms:
//!
//! | firewall                                    | what it gets |
//! |---------------------------------------------|---|
//! | iptables, with it ufw and Docker (`iptables/`) | chains named `SKEP-*`, after the operator's rules and before the default |
//! | firewalld (`trusted_links.rs`)              | our links in the zone `trusted`, at runtime and permanently |
//!
//! This is safe because our own table keeps containers closed to everything but published ports. A host without such a
//! firewall runs no program.

mod exceptions;
mod firewalld;
mod iptables;
mod listing;
mod migration;
mod permanent_zone;
mod program;
mod survey;
mod trusted_links;
mod zone_file;

pub(crate) use exceptions::Exceptions;
pub(crate) use firewalld::Firewalld;
pub(crate) use iptables::{Builtin, Filter, LOCK_DIRECTORY, LOCK_NAME};
pub(crate) use listing::Listing;
pub use migration::firewall_mode_after_upgrade;
pub(crate) use permanent_zone::ZONE_DIRECTORY;
pub use skep_model::FirewallMode;
pub(crate) use survey::{DetectedFirewalls, is_known_table};

/// All our links, in the notation of iptables and firewalld: those of containers, `skep-vx`, `skep-wg` and `skep-wg-vx`.
pub(crate) const LINKS: &str = "sk+";
