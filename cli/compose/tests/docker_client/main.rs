//! Tests that Docker's client and this crate create the same objects from the same files.
//!
//! The client deploys to a fake server that records its requests. If `SKEP_TEST_STACK_FILES=DIRECTORY` is set, the
//! files `*.yml` in that directory are compared too, and the files in each directory `*.d` as one stack.

#![expect(clippy::disallowed_methods, reason = "never simulated")]

#[cfg(test)]
mod comparison;
#[cfg(test)]
mod files;
#[cfg(test)]
mod objects;
#[cfg(test)]
mod server;
