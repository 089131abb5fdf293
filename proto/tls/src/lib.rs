//! The cryptography that all TLS connections use.

mod provider;

pub use provider::crypto_provider;
