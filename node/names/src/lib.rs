//! Looks up host names in `/etc/hosts` and in the DNS, without the C library.
//!
//! The C library loads the modules that `/etc/nsswitch.conf` names, and with them the host's own C library. A static
//! program does not survive that. The program `skep` therefore replaces getaddrinfo(3) with this crate
//! (`cli/src/name_service.rs`), and all other code uses the standard library or tokio as usual.
//!
//! ```text
//! resolver.rs     the order of the sources, and of the addresses found
//! hosts_file.rs   /etc/hosts
//! settings.rs     /etc/resolv.conf: servers, search domains, time limits
//! query.rs        queries to one DNS server
//! ```

#![expect(clippy::disallowed_methods, reason = "never simulated")]

mod address;
mod error;
mod hosts_file;
mod query;
mod resolver;
mod settings;

pub use error::LookupError;
pub use query::exchange;
pub use resolver::Resolver;
