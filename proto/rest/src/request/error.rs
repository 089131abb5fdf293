//! What is wrong in a request's JSON, and where.

use std::fmt::{self, Display};

use thiserror::Error;

use super::missing::way_around;
use crate::Unsupported;

/// A request's JSON cannot be used.
#[derive(Debug, Error)]
pub enum RequestError {
    /// It is not JSON, or a value has the wrong type.
    #[error("invalid JSON in the request's body: {0}")]
    Invalid(String),
    /// It asks for something that this version does not support.
    #[error(transparent)]
    Unsupported(#[from] Unsupported),
}

/// An error in a request, with the path of its field.
#[derive(Debug)]
pub(super) struct DecodeError {
    /// The names of the fields that lead to it, innermost first.
    path: Vec<String>,
    kind: DecodeErrorKind,
}

#[derive(Debug)]
enum DecodeErrorKind {
    /// The value does not have the field's type.
    Type(String),
    /// The field is not supported.
    Field,
}

impl DecodeError {
    /// A field that is not supported.
    pub(super) fn unsupported(field: String) -> Self {
        Self { path: vec![field], kind: DecodeErrorKind::Field }
    }

    /// Adds the field in which the error was found.
    pub(super) fn within(mut self, field: &str) -> Self {
        self.path.push(field.to_owned());
        self
    }

    pub(super) fn into_error(self) -> RequestError {
        match self.kind {
            DecodeErrorKind::Field => match self.path.first().and_then(|name| way_around(name)) {
                Some(way) => Unsupported::Instead { field: self.field(), way }.into(),
                None => Unsupported::Field { field: self.field() }.into(),
            },
            DecodeErrorKind::Type(_) => RequestError::Invalid(self.to_string()),
        }
    }

    fn field(&self) -> String {
        self.path.iter().rev().map(String::as_str).collect::<Vec<_>>().join(".")
    }
}

impl Display for DecodeError {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.kind {
            DecodeErrorKind::Type(reason) if self.path.is_empty() => out.write_str(reason),
            DecodeErrorKind::Type(reason) => write!(out, "{}: {reason}", self.field()),
            DecodeErrorKind::Field => write!(out, "{} is not supported", self.field()),
        }
    }
}

impl std::error::Error for DecodeError {}

impl serde::de::Error for DecodeError {
    fn custom<T: Display>(reason: T) -> Self {
        Self { path: Vec::new(), kind: DecodeErrorKind::Type(reason.to_string()) }
    }
}
