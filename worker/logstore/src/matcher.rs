//! Turns the entries of one task's files into the lines that a query selects.

use skep_keeper::log::{HEADER_BYTES, LogLine, PART_MAX, Stream};
use skep_model::TaskId;

use crate::query::{FoundLine, LogQuery};

/// Longest line that is searched as a whole. A longer one is searched in pieces.
const JOINED_BYTES_MAX: usize = 1 << 20;

#[derive(Debug)]
pub(crate) struct Matcher {
    task: TaskId,
    slot: u32,
    /// The parts of an unfinished line on standard output and standard error.
    begun: [Vec<u8>; 2],
    /// The time and index of the last line.
    last: Option<(u64, u32)>,
}

impl Matcher {
    pub(crate) fn new(task: TaskId, slot: u32) -> Self {
        Self { task, slot, begun: Default::default(), last: None }
    }

    /// `entry` is a line of a file, with its end. Most lines of a search fail the pattern, so that is tried before any parsing.
    pub(crate) fn line(&mut self, entry: &[u8], query: &LogQuery) -> Option<FoundLine> {
        let (header, text) = entry.split_at_checked(HEADER_BYTES)?;
        let is_partial = header.ends_with(b"P ");
        let text = if is_partial { text.strip_suffix(b"\n")? } else { text };
        let text = match &query.pattern {
            None => text.to_vec(),
            Some(pattern) if !is_partial && self.begun.iter().all(Vec::is_empty) => {
                pattern.is_in(text).then(|| text.to_vec())?
            }
            Some(pattern) => self.joined(header, text).filter(|text| pattern.is_in(text))?,
        };
        let LogLine { timestamp_ns: at_ns, stream, .. } = LogLine::parse(header)?;
        if !(query.since_ns..query.until_ns).contains(&at_ns) {
            return None;
        }
        let index = self.last.filter(|last| last.0 == at_ns).map_or(0, |last| last.1.saturating_add(1));
        self.last = Some((at_ns, index));
        Some(FoundLine {
            task: self.task,
            slot: self.slot,
            at_ns,
            index,
            is_stderr: stream == Stream::Stderr,
            text,
        })
    }

    /// A line that says that others are missing after the last one, or before this time.
    pub(crate) fn gap(&self, before_ns: u64, why: &str) -> FoundLine {
        let at_ns = self.last.map_or(0, |last| last.0).max(before_ns.saturating_sub(1));
        let text = format!("skep: lines are missing here: {why}\n").into_bytes();
        FoundLine { task: self.task, slot: self.slot, at_ns, index: u32::MAX, is_stderr: true, text }
    }

    /// The whole line, if this is its last part.
    fn joined(&mut self, header: &[u8], part: &[u8]) -> Option<Vec<u8>> {
        let begun = &mut self.begun[usize::from(LogLine::parse(header)?.stream == Stream::Stderr)];
        begun.extend_from_slice(part);
        let has_end = part.ends_with(b"\n");
        if !has_end && part.len() >= PART_MAX && begun.len() < JOINED_BYTES_MAX {
            return None;
        }
        begun.extend((!has_end).then_some(b'\n'));
        Some(std::mem::take(begun))
    }
}
