//! Reads a whole body, and parts that clients change and send back.

use serde::de::{DeserializeOwned, Deserializer, Error as _};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::error::{DecodeError, RequestError};
use super::reader::{Reader, RefusedFields};

/// Parses the JSON of a request. Nothing and `null` give the type's default.
///
/// # Errors
/// If it is not JSON of this type, or sets a field that Skep does not support.
pub fn read_request<T: DeserializeOwned + Default>(json: &[u8]) -> Result<T, RequestError> {
    if json.is_empty() {
        return Ok(T::default());
    }
    let value: Value =
        serde_json::from_slice(json).map_err(|error| RequestError::Invalid(error.to_string()))?;
    read_value(value)
}

/// The same for JSON that is parsed already.
pub(crate) fn read_value<T: DeserializeOwned + Default>(value: Value) -> Result<T, RequestError> {
    if value.is_null() {
        return Ok(T::default());
    }
    T::deserialize(Reader::new(value, RefusedFields::Listed)).map_err(DecodeError::into_error)
}

/// A part of an answer that a client changes and sends back. Reading it fails if it has fields that this
/// version does not know, because they would be lost.
#[derive(Clone, Debug, Default, Serialize)]
#[serde(transparent)]
pub struct Whole<T>(pub T);

impl<'de, T: DeserializeOwned> Deserialize<'de> for Whole<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let value = Value::deserialize(deserializer)?;
        let read = T::deserialize(Reader::new(value, RefusedFields::Every));
        read.map(Self).map_err(|error| D::Error::custom(error.into_error()))
    }
}
