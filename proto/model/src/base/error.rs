//! Errors for invalid input: ids, specs and enum words.

use thiserror::Error;

/// A text is not a valid id.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum IdError {
    /// The text has the wrong length.
    #[error("'{text}' is not an id: an id has 25 digits")]
    Length { text: String },
    /// The text has a character that is not a base-36 digit.
    #[error("'{text}' is not an id: '{character}' is neither a digit nor a lowercase letter")]
    Character { text: String, character: char },
    /// The value does not fit into 128 bits.
    #[error("'{text}' is not an id: its value is too large")]
    Range { text: String },
}

/// A spec is not valid.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("{path}: {reason}")]
pub struct Invalid {
    /// Path of the field, e.g. `services.web.task.container.image`.
    pub path: String,
    /// What is wrong with the field and what would be valid.
    pub reason: String,
}

impl Invalid {
    /// An error for the field at `path`.
    pub fn new(path: impl Into<String>, reason: impl Into<String>) -> Self {
        Self { path: path.into(), reason: reason.into() }
    }

    /// The same error with `prefix.` in front of the path, for use by the enclosing spec.
    #[must_use]
    pub fn within(mut self, prefix: &str) -> Self {
        self.path = if self.path.is_empty() { prefix.to_owned() } else { format!("{prefix}.{}", self.path) };
        self
    }
}

/// A word is not one of the values that a field accepts.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("'{word}' is not one of {known}")]
pub struct UnknownWord {
    pub word: String,
    /// The accepted words, separated by commas.
    pub known: &'static str,
}
