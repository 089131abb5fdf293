//! Talks to ACME servers, with instant-acme, and to DNS providers.

mod account;
mod dns;
mod secret;
mod transport;

pub(crate) use account::AcmeClient;
