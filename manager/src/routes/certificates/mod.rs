//! Gets and renews the certificates of routes. Only the leader does, and it stores each step before it takes the next. So
//! a name has one order, however many nodes and leaders there are, and no TXT record is left behind.
//!
//! ```text
//! keeper.rs     finds the names that need something, and works on a few at a time
//! source.rs     where a name's next certificate comes from, and which one serves until then
//! schedule.rs   when it is due, without I/O
//! issuing.rs    the steps for one name
//! accounts.rs   the ACME account, and the limits that hold for all names
//! keys.rs       stores keys; the swarm's own authority
//! acme.rs       the interface to ACME servers and DNS
//! ```

mod accounts;
mod acme;
mod issuing;
mod keeper;
#[cfg(test)]
mod keeper_test;
mod keys;
mod schedule;
mod source;

pub use acme::{Acme, AcmeAccount, AcmeError, Challenge, RenewalWindow};
pub(crate) use keeper::keep_certificates;
pub(crate) use keys::web_root;
pub(crate) use source::{Rank, certified_name, issuer_for, own_secret, serving};
