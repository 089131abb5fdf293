//! Joins the lines of a file into the texts of its instructions.

use crate::problem::{Fault, Position, Problem};
use crate::span::is_blank;
use crate::work;

/// The text of one instruction: lines joined, comments and continuations dropped.
#[derive(Debug, Default)]
pub(crate) struct Line {
    pub(crate) text: String,
    /// Where each joined line starts in `text`, and in the file.
    pieces: Vec<(usize, Position)>,
    /// An empty line inside the instruction.
    pub(crate) gap: Option<Position>,
}

impl Line {
    /// Where an offset of the text stands in the file.
    pub(crate) fn position(&self, offset: usize) -> Position {
        let after = self.pieces.partition_point(|(start, _)| *start <= offset);
        let Some((start, at)) = after.checked_sub(1).and_then(|index| self.pieces.get(index)) else {
            return Position { line: 1, column: 1 };
        };
        work::spend(offset.saturating_sub(*start));
        let before = self.text.get(*start..offset).map_or(0, |text| text.chars().count());
        Position { line: at.line, column: at.column + before }
    }

    pub(crate) fn problem(&self, fault: Fault) -> Problem {
        Problem::new(self.position(fault.at), fault.message)
    }

    fn push(&mut self, text: &str, at: Position) {
        self.pieces.push((self.text.len(), at));
        self.text.push_str(text);
    }
}

/// The lines of a file that are still to be read.
#[derive(Debug, Clone)]
pub(crate) struct Lines<'a> {
    rest: &'a str,
    /// The number of lines read.
    number: usize,
    pub(crate) escape: char,
    /// Whether the file was saved with CRLF line endings, judging by its first line.
    pub(crate) crlf: bool,
}

impl<'a> Lines<'a> {
    pub(crate) fn new(text: &'a str) -> Self {
        let crlf = text.split_once('\n').is_some_and(|(first, _)| first.ends_with('\r'));
        Self { rest: text.strip_prefix('\u{feff}').unwrap_or(text), number: 0, escape: '\\', crlf }
    }

    /// The next line as it is, with its end.
    pub(crate) fn raw(&mut self) -> Option<&'a str> {
        if self.rest.is_empty() {
            return None;
        }
        let end = self.rest.find('\n').map_or(self.rest.len(), |newline| newline + 1);
        let (line, rest) = self.rest.split_at_checked(end)?;
        self.rest = rest;
        self.number += 1;
        work::spend(line.len());
        Some(line)
    }

    /// The next line without moving on.
    pub(crate) fn peek(&self) -> Option<&'a str> {
        self.rest.split_inclusive('\n').next()
    }

    /// The start of the line read last.
    pub(crate) fn start(&self) -> Position {
        Position { line: self.number.max(1), column: 1 }
    }

    /// The text of the next instruction.
    pub(crate) fn next(&mut self) -> Option<Line> {
        let mut line = Line::default();
        loop {
            let raw = self.raw()?;
            let text = raw.trim_start();
            let skipped = raw.len() - text.len();
            let text = text.trim_end_matches(['\r', '\n']);
            if text.is_empty() || text.starts_with('#') {
                continue;
            }
            let column = 1 + raw.get(..skipped).map_or(0, |blanks| blanks.chars().count());
            let (text, goes_on) = self.without_continuation(text);
            line.push(text, Position { line: self.number, column });
            if goes_on {
                self.join(&mut line);
            }
            return Some(line);
        }
    }

    /// Adds the lines that continue an instruction.
    fn join(&mut self, line: &mut Line) {
        while let Some(raw) = self.raw() {
            let text = raw.trim_end_matches(['\r', '\n']);
            let content = text.trim_start();
            if content.starts_with('#') {
                continue;
            }
            if content.is_empty() {
                line.gap.get_or_insert(self.start());
                continue;
            }
            let (text, goes_on) = self.without_continuation(text);
            line.push(text, self.start());
            if !goes_on {
                return;
            }
        }
    }

    /// Takes the escape character off the end of a line. One that is escaped itself does not continue the line.
    fn without_continuation<'t>(&self, text: &'t str) -> (&'t str, bool) {
        match text.trim_end_matches(is_blank).strip_suffix(self.escape) {
            Some(before) if !before.ends_with(self.escape) => (before, true),
            _ => (text, false),
        }
    }
}
