//! Writes the TXT records of DNS-01 challenges. Errors are texts for users, and never have a provider's secret.
//!
//! ```text
//! lookup.rs       follows aliases, and waits until the name servers have a record
//! provider.rs     hands a record to one of the next three
//! rfc2136.rs      dynamic updates with a TSIG key
//! cloudflare.rs   Cloudflare's API
//! hook.rs         any other provider, through an HTTP endpoint
//! ```

mod cloudflare;
mod hook;
mod lookup;
mod provider;
mod rfc2136;

pub(super) use lookup::Lookup;
pub(super) use provider::{Edit, edit};
