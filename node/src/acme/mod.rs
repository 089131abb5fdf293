//! Talks to ACME servers, with instant-acme.

mod account;
mod transport;

pub(crate) use account::AcmeClient;
