//! Stores registry logins in the same places as Docker: in its `config.json` and in credential helpers, which
//! are programs named `docker-credential-NAME`. Docker and Skep see each other's logins.

#![expect(clippy::disallowed_methods, reason = "never simulated")]

mod address;
mod entry;
mod error;
mod file;
mod json;
mod program;
mod proxies;
mod store;

pub use address::domain_of;
pub use error::Error;
pub use store::CredentialStore;
