//! Our rules in the filter table of iptables, which ufw and Docker use too.
//!
//! | file           | content                                                                 |
//! |----------------|-------------------------------------------------------------------------|
//! | `backend.rs`   | reads and writes a table with the programs of iptables                  |
//! | `rule.rs`      | one rule, as far as we understand it                                    |
//! | `filter.rs`    | a table: its default, and what it says about a port                     |
//! | `own_rules.rs` | the rules that we need, and the change that leads to them               |
//! | `mirror.rs`    | applies the operator's rules for the host's ports to published ports    |
//!
//! Only `backend.rs` does I/O.

mod backend;
mod filter;
mod mirror;
mod own_rules;
mod rule;

#[cfg(test)]
mod filter_test;

pub(crate) use backend::{Backend, LOCK_DIRECTORY, LOCK_NAME};
pub(crate) use filter::{Builtin, Filter};
pub(super) use mirror::limited_ports;
pub(super) use own_rules::OwnRules;

/// The table's name, in iptables and in nftables.
pub(super) const TABLE: &str = "filter";
/// The names of our chains begin with this.
const OWN: &str = "SKEP-";
