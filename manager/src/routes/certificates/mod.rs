//! Gets and renews the certificates of routes. Only the leader does, and it stores each step before it takes the next. So
//! a name has one order, however many nodes and leaders there are.
//!
//! ```text
//! keeper.rs     finds the names that need something, and works on a few at a time
//! schedule.rs   what a name needs and when, without I/O
//! issuing.rs    the steps for one name
//! acme.rs       the interface to ACME servers and DNS
//! ```

mod acme;
mod issuing;
mod keeper;
mod schedule;

pub use acme::{Acme, AcmeAccount, AcmeError, RenewalWindow};
pub(crate) use issuing::web_root;
pub(crate) use keeper::keep_certificates;
