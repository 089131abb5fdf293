//! The cryptography that all TLS connections use, and how their errors are recognized.

mod causes;
mod provider;

pub use causes::{causes, tls_error};
pub use provider::{crypto_provider, server_provider};
