//! Waits that grow after each failure. This crate has no dependencies, so that any other can use it. Callers bring their own
//! clock and random numbers.

mod backoff;

pub use backoff::Backoff;
