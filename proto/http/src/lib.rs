//! Sets up the HTTP client for other people's servers: registries, ACME, S3 and the receivers of alerts.

mod client;
mod failure;

pub use client::{client_builder, innermost, system_roots, tls_trusting};
pub use failure::{is_not_tls, is_unknown_issuer};
