//! Sets up the HTTP client for other people's servers: registries, ACME, S3 and the receivers of alerts.

mod client;

pub use client::{client_builder, innermost, system_roots, tls_trusting};
