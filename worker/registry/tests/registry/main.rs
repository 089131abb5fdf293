//! Tests of the client through its public interface, against a registry in the same process.

#![expect(clippy::disallowed_methods, reason = "never simulated")]

#[cfg(test)]
mod access;
#[cfg(test)]
mod download;
#[cfg(test)]
mod pull;
#[cfg(test)]
mod push;
#[cfg(test)]
mod ways;
