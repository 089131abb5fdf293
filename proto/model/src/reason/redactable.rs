//! Text that may quote what a program in a container has printed, which the role `view` must not read.

use std::fmt;

use super::Reason;

/// A text that knows where such output begins. Extend it with [`Self::after`] and [`Self::before`]: `format!` forgets that.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Redactable {
    text: String,
    #[cfg_attr(feature = "testing", proptest(strategy = "proptest::option::of(0..1_usize)"))]
    output_at: Option<usize>,
}

impl Redactable {
    /// If `output_at` is no position in the text, all of it counts as output.
    pub fn new(text: String, output_at: Option<usize>) -> Self {
        Self { output_at: output_at.map(|at| if text.is_char_boundary(at) { at } else { 0 }), text }
    }

    /// A text that a program has printed.
    pub fn output(text: impl Into<String>) -> Self {
        Self { text: text.into(), output_at: Some(0) }
    }

    /// The wording of a reason.
    pub fn of(reason: &impl Reason) -> Self {
        let text = reason.to_string();
        let mut redacted = reason.clone();
        redacted.replace_output("");
        if redacted == *reason {
            return Self { text, output_at: None };
        }
        // The output begins where the wordings with and without it first differ.
        let redacted = redacted.to_string();
        let common = text.chars().zip(redacted.chars()).take_while(|(one, other)| one == other);
        let output_at = common.map(|(character, _)| character.len_utf8()).sum();
        Self { text, output_at: Some(output_at) }
    }

    /// The offset of the output in bytes.
    pub fn output_at(&self) -> Option<usize> {
        self.output_at
    }

    #[must_use]
    pub fn after(&self, prefix: &str) -> Self {
        Self { text: format!("{prefix}{self}"), output_at: self.output_at.map(|at| at + prefix.len()) }
    }

    #[must_use]
    pub fn before(&self, suffix: &str) -> Self {
        Self { text: format!("{self}{suffix}"), output_at: self.output_at }
    }

    /// Replaces the output and all that follows it.
    pub fn replace_output(&mut self, with: &str) {
        if let Some(at) = self.output_at {
            self.text.replace_range(at.., with);
        }
    }
}

impl From<String> for Redactable {
    fn from(text: String) -> Self {
        Self { text, output_at: None }
    }
}

impl From<&str> for Redactable {
    fn from(text: &str) -> Self {
        text.to_owned().into()
    }
}

impl std::ops::Deref for Redactable {
    type Target = str;

    fn deref(&self) -> &str {
        &self.text
    }
}

impl PartialEq<&str> for Redactable {
    fn eq(&self, other: &&str) -> bool {
        self.text == *other
    }
}

impl fmt::Display for Redactable {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.pad(&self.text)
    }
}
