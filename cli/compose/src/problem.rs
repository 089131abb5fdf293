//! Errors and warnings with their place in a file.

use std::fmt;
use std::rc::Rc;

use skep_model::Budget;

/// A position in one of the files that are read together.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Position {
    /// The index of the file, from 0.
    pub(crate) file: usize,
    /// The line, from 1.
    pub(crate) line: usize,
    /// The column in characters, from 1.
    pub(crate) column: usize,
}

/// An error or warning about a stack file.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Problem {
    /// The file as the caller named it.
    pub file: String,
    /// The line, from 1.
    pub line: usize,
    /// The column in characters, from 1.
    pub column: usize,
    /// The path of the key, e.g. `services.web.deploy.mode`. Empty if the problem concerns the whole file.
    pub path: String,
    /// What is wrong, and how to fix it.
    pub message: String,
}

impl fmt::Display for Problem {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}:{}:{}: ", self.file, self.line, self.column)?;
        if !self.path.is_empty() {
            write!(out, "{}: ", self.path)?;
        }
        out.write_str(&self.message)
    }
}

impl std::error::Error for Problem {}

/// A problem that has the index of its file instead of the name.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Diagnostic {
    pub(crate) at: Position,
    pub(crate) path: String,
    pub(crate) message: String,
}

impl Diagnostic {
    pub(crate) fn new(at: Position, path: &str, message: impl Into<String>) -> Self {
        Self { at, path: path.to_owned(), message: message.into() }
    }

    /// Adds the file's name.
    pub(crate) fn in_files(self, names: &[String]) -> Problem {
        Problem {
            file: names.get(self.at.file).cloned().unwrap_or_default(),
            line: self.at.line,
            column: self.at.column,
            path: self.path,
            message: self.message,
        }
    }
}

/// All problems found while reading files.
#[derive(Debug, Default)]
pub(crate) struct Diagnostics {
    /// The names of the files, by their index: first the caller's, then those that they refer to.
    pub(crate) files: Vec<String>,
    /// Errors, which prevent the deployment.
    pub(crate) all: Vec<Diagnostic>,
    /// Warnings about things that have no effect.
    pub(crate) warnings: Vec<Diagnostic>,
    /// What the files may expand to, all together.
    pub(crate) budget: Rc<Budget>,
    /// Where the budget was first found to be exceeded. Work is skipped from there on, so other diagnostics may be wrong.
    pub(crate) over_budget: Option<Diagnostic>,
    /// The sources of bind mounts that were made absolute. The tree no longer says how they were written.
    pub(crate) relative_sources: Vec<String>,
}

impl Diagnostics {
    pub(crate) fn refuse(&mut self, at: Position, path: &str, message: impl Into<String>) {
        let diagnostic = self.paid(Diagnostic::new(at, path, message));
        self.all.extend(diagnostic);
    }

    pub(crate) fn warn(&mut self, at: Position, path: &str, message: impl Into<String>) {
        let diagnostic = self.paid(Diagnostic::new(at, path, message));
        self.warnings.extend(diagnostic);
    }

    /// Draws on the budget for the value at this place. Returns false if it is exceeded.
    pub(crate) fn spend(&mut self, at: Position, path: &str, steps: usize, bytes: usize) -> bool {
        let Err(over) = self.budget.spend(steps, bytes) else { return true };
        self.over_budget.get_or_insert_with(|| Diagnostic::new(at, path, format!("the stack {over}")));
        false
    }

    /// Whether the budget still holds after the work for the value at this place.
    pub(crate) fn is_within_budget(&mut self, at: Position, path: &str) -> bool {
        self.spend(at, path, 0, 0)
    }

    /// Diagnostics draw on the budget, too: aliases can repeat a mistake any number of times.
    fn paid(&mut self, diagnostic: Diagnostic) -> Option<Diagnostic> {
        let bytes = diagnostic.path.len() + diagnostic.message.len();
        self.spend(diagnostic.at, &diagnostic.path, 1, bytes).then_some(diagnostic)
    }
}
