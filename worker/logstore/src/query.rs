//! What a search asks for, and what it finds.

use memchr::memmem::Finder;
use skep_model::{ServiceId, TaskId};

/// Selects lines of one service.
#[derive(Clone, Debug)]
pub struct LogQuery {
    pub service: ServiceId,
    /// Only the lines of this task.
    pub task: Option<TaskId>,
    /// Whether tasks count that have no container any more.
    pub with_removed: bool,
    /// Only lines at or after this time, in nanoseconds since 1970.
    pub since_ns: u64,
    /// Only lines before this time.
    pub until_ns: u64,
    /// Only so many last lines of each task that has a container, and as many of all others together.
    pub tail: Option<u64>,
    pub pattern: Option<Pattern>,
    /// Whether the search goes on with new lines.
    pub follow: bool,
}

impl LogQuery {
    /// All lines that the service has written so far.
    pub fn all(service: ServiceId) -> Self {
        let (task, tail, pattern) = Default::default();
        Self {
            service,
            task,
            with_removed: true,
            since_ns: 0,
            until_ns: u64::MAX,
            tail,
            pattern,
            follow: false,
        }
    }
}

/// A line, or without a pattern also a part of a long one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FoundLine {
    pub task: TaskId,
    pub slot: u32,
    /// In nanoseconds since 1970.
    pub at_ns: u64,
    /// Numbers the lines of a task that were found with the same time.
    pub index: u32,
    pub is_stderr: bool,
    /// With the line end, if the task wrote one.
    pub text: Vec<u8>,
}

impl FoundLine {
    /// Grows from line to line of a search, unless the node's clock was set back. A search with the same pattern gives a line
    /// the same position again.
    pub fn position(&self) -> (u64, TaskId, u32) {
        (self.at_ns, self.task, self.index)
    }

    /// Whether the line goes on in the next part.
    pub fn is_continued(&self) -> bool {
        self.text.len() >= skep_keeper::log::PART_MAX && !self.text.ends_with(b"\n")
    }
}

/// A text that lines must contain.
#[derive(Clone, Debug)]
pub struct Pattern {
    finder: Finder<'static>,
    ignores_case: bool,
}

impl Pattern {
    pub fn new(text: &str, ignores_case: bool) -> Self {
        let text = if ignores_case { text.to_lowercase() } else { text.to_owned() };
        Self { finder: Finder::new(&text).into_owned(), ignores_case }
    }

    /// In lower case, if case is ignored.
    pub fn text(&self) -> &[u8] {
        self.finder.needle()
    }

    pub fn ignores_case(&self) -> bool {
        self.ignores_case
    }

    pub fn is_in(&self, line: &[u8]) -> bool {
        let has = |line: &[u8]| self.finder.find(line).is_some();
        match self.ignores_case {
            false => has(line),
            true if line.is_ascii() => has(&line.to_ascii_lowercase()),
            true => has(String::from_utf8_lossy(line).to_lowercase().as_bytes()),
        }
    }
}
