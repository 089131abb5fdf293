//! The flags and text of one instruction, while it is read.

use crate::documents::Document;
use crate::flags::Flags;
use crate::problem::Fault;
use crate::span::Span;
use crate::tree::Command;
use crate::{expand, json};

/// The parts of one instruction, and where warnings about it go.
#[derive(Debug)]
pub(crate) struct Input<'a, 'w> {
    pub(crate) name: &'static str,
    pub(crate) flags: Flags<'a>,
    pub(crate) rest: Span<'a>,
    pub(crate) documents: Vec<Document>,
    pub(crate) escape: char,
    pub(crate) warnings: &'w mut Vec<Fault>,
}

impl Input<'_, '_> {
    pub(crate) fn warn(&mut self, at: Span<'_>, message: impl Into<String>) {
        self.warnings.push(at.fault(message));
    }

    /// Refuses a text whose variables are written wrongly.
    pub(crate) fn check(&self, span: Span<'_>) -> Result<(), Fault> {
        expand::check(span.text, self.escape)
            .map_err(|error| Fault { at: span.at + error.offset, message: error.message })
    }

    /// A command in either form.
    pub(crate) fn command(&mut self, text: Span<'_>) -> Result<Command, Fault> {
        if text.text.is_empty() {
            return Err(text.fault(format!("{} needs a command", self.name)));
        }
        Ok(match self.strings(text) {
            Some(strings) => Command::Exec(strings),
            None => Command::Shell(text.text.to_owned()),
        })
    }

    /// The strings of a JSON array. Warns about a text that is almost one.
    pub(crate) fn strings(&mut self, text: Span<'_>) -> Option<Vec<String>> {
        let strings = json::strings(text.text);
        if strings.is_none() && json::is_attempt(text.text) {
            let message = "this looks like a JSON array of strings but is none, so it is taken as plain text";
            self.warn(text, message);
        }
        strings
    }

    /// Words or a JSON array, at least one.
    pub(crate) fn list(&mut self) -> Result<Vec<String>, Fault> {
        let strings = if self.name == "VOLUME" { self.strings(self.rest) } else { None };
        let strings = match strings {
            Some(strings) => strings,
            None => {
                let words = self.rest.words();
                words.iter().try_for_each(|word| self.check(*word))?;
                words.iter().map(|word| word.text.to_owned()).collect()
            }
        };
        if strings.is_empty() || strings.iter().any(|text| text.trim().is_empty()) {
            let what = if self.name == "VOLUME" { "path" } else { "port" };
            return Err(self
                .rest
                .fault(format!("{} needs at least one {what}, and none may be empty", self.name)));
        }
        Ok(strings)
    }

    pub(crate) fn shell(&mut self) -> Result<Vec<String>, Fault> {
        match json::strings(self.rest.text) {
            Some(strings) if !strings.is_empty() => Ok(strings),
            _ => Err(self.rest.fault(r#"SHELL needs a JSON array, such as ["/bin/sh", "-c"]"#)),
        }
    }

    pub(crate) fn text(&mut self, what: &str) -> Result<String, Fault> {
        if self.rest.text.is_empty() {
            return Err(self.rest.fault(format!("{} needs {what}", self.name)));
        }
        self.check(self.rest)?;
        Ok(self.rest.text.to_owned())
    }

    pub(crate) fn maintainer(&mut self) -> Result<String, Fault> {
        if self.rest.text.is_empty() {
            return Err(self.rest.fault("MAINTAINER needs a name"));
        }
        let message = "MAINTAINER is out of use: write LABEL org.opencontainers.image.authors=...";
        self.warn(self.rest, message);
        Ok(self.rest.text.to_owned())
    }
}
