//! Reads the JSON of requests as Docker's daemon does, which uses Go's `encoding/json`: the names of fields
//! count in any case, null means "not given", and unknown fields have no effect.
//!
//! Two rules are Skep's own. Fields of Docker's that Skep does not support are refused by name, unless their
//! value asks for nothing (`missing.rs`). Integers above 2^63-1 are refused, because Docker's clients cannot
//! read them in answers.

mod body;
mod error;
mod missing;
mod reader;

pub(crate) use body::read_value;
pub use body::{Whole, read_request};
pub use error::RequestError;
pub use missing::{MISSING_FIELDS, MissingFields, way_around};

#[cfg(test)]
mod tests;
