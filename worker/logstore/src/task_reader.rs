//! Reads the segments of one task in order, wherever each of them is at the moment.

use std::collections::VecDeque;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use flate2::read::GzDecoder;
use skep_model::TaskId;

use crate::matcher::Matcher;
use crate::query::{FoundLine, LogQuery};
use crate::segment::{self, COMPRESSED, PLAIN, Segment, SegmentKey, if_found};

const BUFFER_BYTES: usize = 32 << 10;
/// More than the keeper writes as one entry. Only a damaged file has longer ones.
const ENTRY_BYTES_MAX: u64 = 64 << 10;

pub(crate) struct TaskReader {
    task: TaskId,
    slot: u32,
    directory: Arc<Path>,
    /// The log of the task's container, while it has one.
    pub(crate) container: Option<PathBuf>,
    /// The segments that are still to be opened.
    pub(crate) segments: VecDeque<SegmentKey>,
    /// The newest segment that was ever added.
    newest: Option<SegmentKey>,
    open: Option<(SegmentKey, BufReader<Box<dyn Read + Send>>)>,
    /// The entry that is being read. The keeper may not have written its end yet.
    entry: Vec<u8>,
    matcher: Matcher,
    /// Lines that were found, but come before the tail.
    pub(crate) skipped: u64,
    /// The next line, until the search takes it.
    pub(crate) head: Option<FoundLine>,
}

impl TaskReader {
    pub(crate) fn new(task: TaskId, slot: u32, directory: Arc<Path>) -> Self {
        let (container, segments, newest, open, entry, head) = Default::default();
        let matcher = Matcher::new(task, slot);
        Self { task, slot, directory, container, segments, newest, open, entry, matcher, skipped: 0, head }
    }

    /// Segments must be added in order. Those that it has had are ignored.
    pub(crate) fn add(&mut self, key: SegmentKey) {
        if self.newest < Some(key) {
            self.newest = Some(key);
            self.segments.push_back(key);
        }
    }

    /// Leaves out all segments but the one that may still grow.
    pub(crate) fn skip_to_current(&mut self) {
        self.segments.drain(..self.segments.len().saturating_sub(usize::from(self.container.is_some())));
    }

    /// No line that is still to come is older than this. None if nothing is left to read.
    pub(crate) fn earliest_ns(&self) -> Option<u64> {
        let unread =
            || self.open.as_ref().map(|open| &open.0).or(self.segments.front()).map(|key| key.begin_ns);
        self.head.as_ref().map(|line| line.at_ns).or_else(unread)
    }

    /// Reads until `head` has a line, the end is reached, or `allowance` bytes are read.
    pub(crate) fn advance(&mut self, query: &LogQuery, allowance: &mut usize) -> io::Result<()> {
        while self.head.is_none() && *allowance > 0 {
            match self.read_entry() {
                Ok(true) => {
                    *allowance = allowance.saturating_sub(self.entry.len());
                    self.head = self.matcher.line(&self.entry, query);
                    self.entry.clear();
                    if self.skipped > 0 && self.head.take().is_some_and(|line| !line.is_continued()) {
                        self.skipped -= 1;
                    }
                }
                Ok(false) if self.segments.is_empty() => {
                    if self.container.is_none() || !query.follow {
                        (self.open, self.entry) = (None, Vec::new());
                    }
                    break;
                }
                Ok(false) => self.open_next()?,
                Err(error) => {
                    let begin_ns = self.open.take().map_or(0, |open| open.0.begin_ns);
                    self.head = Some(self.matcher.gap(begin_ns, &format!("a file cannot be read: {error}")));
                }
            }
        }
        Ok(())
    }

    /// The number of lines that a query finds in one segment.
    pub(crate) fn count(&self, key: SegmentKey, query: &LogQuery) -> io::Result<u64> {
        let mut reader = Self::new(self.task, self.slot, Arc::clone(&self.directory));
        (reader.container, reader.skipped) = (self.container.clone(), u64::MAX);
        reader.add(key);
        reader.advance(query, &mut { usize::MAX })?;
        Ok(u64::MAX - reader.skipped)
    }

    /// Returns false at the end of the open segment.
    fn read_entry(&mut self) -> io::Result<bool> {
        let Some((_, source)) = &mut self.open else { return Ok(false) };
        let length = source.take(ENTRY_BYTES_MAX).read_until(b'\n', &mut self.entry)?;
        Ok(self.entry.ends_with(b"\n") || length as u64 == ENTRY_BYTES_MAX)
    }

    fn open_next(&mut self) -> io::Result<()> {
        let Some(key) = self.segments.pop_front() else { return Ok(()) };
        let Some(source) = self.find(key)? else { return Ok(()) };
        let before = self.open.replace((key, BufReader::with_capacity(BUFFER_BYTES, source)));
        self.entry.clear();
        if self.skipped == 0 && before.is_some_and(|before| key.serial > before.0.serial.saturating_add(1)) {
            self.head = Some(self.matcher.gap(key.begin_ns, "the log was rotated before they were read"));
        }
        Ok(())
    }

    /// Looks in the order in which a segment moves. None if it has been removed.
    fn find(&self, key: SegmentKey) -> io::Result<Option<Box<dyn Read + Send>>> {
        for found in self.container.iter().flat_map(|log| segment::of_container(log)) {
            match found? {
                (own, file) if own == key => return Ok(Some(Box::new(file))),
                _ => {}
            }
        }
        let segment = Segment { task: self.task, slot: self.slot, key };
        let open = |extension| if_found(File::open(segment.path(&self.directory, extension)));
        match open(PLAIN)? {
            Some(file) => Ok(Some(Box::new(file))),
            None => Ok(open(COMPRESSED)?.map(|file| Box::new(GzDecoder::new(file)) as _)),
        }
    }
}
