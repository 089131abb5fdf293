//! Reads a container's log across all its files, from any position, and continues when more is written.

use std::collections::VecDeque;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Seek, SeekFrom};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use super::files::{existing, serial};
use super::line::{LogLine, Stream};

/// The line that stands for those that a reader has missed.
const MISSED: &str = "skep: lines are missing here: the log was rotated before they were read";

/// Which lines to read.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct LogOptions {
    /// Only lines at or after this time, in nanoseconds since 1970.
    pub since_ns: Option<u64>,
    /// Only lines before this time.
    pub until_ns: Option<u64>,
    /// Only this number of last lines, counted when the log is opened.
    pub tail: Option<usize>,
}

/// A position in a log. It stays valid when files are renamed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Position {
    /// Number of the file's inode.
    pub inode: u64,
    /// Bytes from its beginning.
    pub offset: u64,
}

/// Reads lines in order. At the end, `next_line` returns `None`, but may return more lines later. If files are
/// deleted before it comes to them, a line on standard error says so.
#[derive(Debug)]
pub struct LogReader {
    path: PathBuf,
    options: LogOptions,
    file: Option<BufReader<File>>,
    position: Position,
    /// Where reading ends, however much is written later.
    end: Option<Position>,
    /// Whether lines are missing before the next one.
    missed: bool,
    /// The line that comes after the one that said so.
    held: Option<LogLine>,
}

impl LogReader {
    /// Starts at the oldest line, or at the one that `options.tail` selects. A log that does not exist yet is
    /// empty.
    ///
    /// # Errors
    /// If a file cannot be read.
    pub fn open(path: &Path, options: LogOptions) -> io::Result<Self> {
        Self::open_before(path, options, None)
    }

    /// Like `open`, but leaves out what is written from now on.
    ///
    /// # Errors
    /// If a file cannot be read.
    pub fn open_written(path: &Path, options: LogOptions) -> io::Result<Self> {
        Self::open_before(path, options, end_position(path)?)
    }

    fn open_before(path: &Path, options: LogOptions, end: Option<Position>) -> io::Result<Self> {
        let start = match options.tail {
            Some(lines) => tail_position(path, lines, end)?,
            None => None,
        };
        let position = start.unwrap_or(Position { inode: 0, offset: 0 });
        Ok(Self { end, ..Self::open_at(path, options, position)? })
    }

    /// Continues from `position`; `options.tail` is ignored. If the file is gone, starts at the oldest line.
    ///
    /// # Errors
    /// If a file cannot be read.
    pub fn open_at(path: &Path, options: LogOptions, position: Position) -> io::Result<Self> {
        let mut reader = Self {
            path: path.to_owned(),
            options,
            file: None,
            position,
            end: None,
            missed: false,
            held: None,
        };
        for candidate in existing(path) {
            let Some(file) = open_existing(&candidate)? else { continue };
            if file.metadata()?.ino() == position.inode {
                reader.take(file, position.offset)?;
                break;
            }
        }
        Ok(reader)
    }

    /// The position of the next line.
    #[must_use]
    pub fn position(&self) -> Position {
        self.position
    }

    /// The next requested line. `None` means that there is none yet, or with `until_ns` that no more will
    /// follow.
    ///
    /// # Errors
    /// If a file cannot be read.
    pub fn next_line(&mut self) -> io::Result<Option<LogLine>> {
        if let Some(line) = self.held.take() {
            return Ok(Some(line));
        }
        let Some(line) = self.next_wanted()? else { return Ok(None) };
        if !std::mem::take(&mut self.missed) {
            return Ok(Some(line));
        }
        let timestamp_ns = self.held.insert(line).timestamp_ns;
        Ok(Some(LogLine { timestamp_ns, stream: Stream::Stderr, bytes: MISSED.into(), partial: false }))
    }

    fn next_wanted(&mut self) -> io::Result<Option<LogLine>> {
        loop {
            let Some(text) = self.next_text()? else { return Ok(None) };
            let Some(line) = LogLine::parse(&text) else { continue };
            if self.options.since_ns.is_some_and(|since| line.timestamp_ns < since) {
                continue;
            }
            if self.options.until_ns.is_some_and(|until| line.timestamp_ns >= until) {
                return Ok(None);
            }
            return Ok(Some(line));
        }
    }

    fn next_text(&mut self) -> io::Result<Option<Vec<u8>>> {
        loop {
            if let Some(text) = self.read_text()? {
                return Ok(Some(text));
            }
            if self.end_in_file().is_some() {
                return Ok(None);
            }
            let Some(next) = self.find_next()? else { return Ok(None) };
            // A last line may have been written just before the file was renamed.
            if let Some(text) = self.read_text()? {
                return Ok(Some(text));
            }
            self.missed |= self.serial().is_some_and(|own| serial(&next) > own.saturating_add(1));
            self.take(next, 0)?;
        }
    }

    /// The next complete line of the current file.
    fn read_text(&mut self) -> io::Result<Option<Vec<u8>>> {
        let left = self.end_in_file().map_or(u64::MAX, |end| end.saturating_sub(self.position.offset));
        let Some(file) = &mut self.file else { return Ok(None) };
        let mut text = Vec::new();
        let length = file.take(left).read_until(b'\n', &mut text)?;
        if text.pop_if(|last| *last == b'\n').is_some() {
            self.position.offset += length as u64;
            return Ok(Some(text));
        }
        // The end of the file, or a line that is still being written: read it from its start next time.
        file.seek(SeekFrom::Start(self.position.offset))?;
        Ok(None)
    }

    /// The offset at which reading ends, if that is in the current file.
    fn end_in_file(&self) -> Option<u64> {
        self.end.filter(|end| end.inode == self.position.inode).map(|end| end.offset)
    }

    /// The file after the current one; `None` if the current one is the newest.
    fn find_next(&self) -> io::Result<Option<File>> {
        let mut files = Vec::new();
        for path in existing(&self.path) {
            files.extend(open_existing(&path)?);
        }
        let mut inodes = Vec::new();
        for file in &files {
            inodes.push(file.metadata()?.ino());
        }
        let present = self.file.as_ref().and(inodes.iter().position(|inode| *inode == self.position.inode));
        let mut later = files.into_iter().skip(present.map_or(0, |at| at + 1));
        let Some(own) = self.serial() else { return Ok(later.next()) };
        // A rotation while the files were opened can hide the current one, so that older ones seem to follow it. An empty
        // file may not have its number yet.
        let is_older = |file: &File| (1..own).contains(&serial(file));
        Ok(later.find(|file| file.metadata().is_ok_and(|found| found.len() > 0) && !is_older(file)))
    }

    /// The serial number of the current file.
    fn serial(&self) -> Option<u64> {
        self.file.as_ref().map(|file| serial(file.get_ref()))
    }

    fn take(&mut self, file: File, offset: u64) -> io::Result<()> {
        self.position = Position { inode: file.metadata()?.ino(), offset };
        let mut file = BufReader::new(file);
        file.seek(SeekFrom::Start(offset))?;
        self.file = Some(file);
        Ok(())
    }
}

/// Opens a file; `None` if it was renamed after it was listed.
fn open_existing(path: &Path) -> io::Result<Option<File>> {
    match File::open(path) {
        Ok(file) => Ok(Some(file)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}

/// The end of the newest file; `None` if there is none.
fn end_position(path: &Path) -> io::Result<Option<Position>> {
    for candidate in existing(path).into_iter().rev() {
        let Some(file) = open_existing(&candidate)? else { continue };
        let found = file.metadata()?;
        return Ok(Some(Position { inode: found.ino(), offset: found.len() }));
    }
    Ok(None)
}

/// The position of the last `wanted` complete lines before `before`; `None` if there are not more lines than that.
fn tail_position(path: &Path, wanted: usize, mut before: Option<Position>) -> io::Result<Option<Position>> {
    let mut missing = wanted;
    for candidate in existing(path).into_iter().rev() {
        let Some(file) = open_existing(&candidate)? else { continue };
        let inode = file.metadata()?.ino();
        if before.is_some_and(|before| before.inode != inode) {
            continue;
        }
        let length = before.take().map_or(u64::MAX, |before| before.offset);
        let (starts, end) = last_line_starts(file.take(length), missing)?;
        if missing == 0 {
            return Ok(Some(Position { inode, offset: end }));
        }
        if starts.len() >= missing {
            return Ok(starts.front().map(|offset| Position { inode, offset: *offset }));
        }
        missing -= starts.len();
    }
    Ok(None)
}

/// Offsets of the last `wanted` lines (the parts of a long line count as one), and the end of the last line.
fn last_line_starts(file: impl Read, wanted: usize) -> io::Result<(VecDeque<u64>, u64)> {
    let mut file = BufReader::new(file);
    let mut starts = VecDeque::with_capacity(wanted.min(4096));
    let (mut offset, mut goes_on) = (0, false);
    let mut text = Vec::new();
    loop {
        text.clear();
        let length = file.read_until(b'\n', &mut text)?;
        if text.last() != Some(&b'\n') {
            return Ok((starts, offset));
        }
        if !goes_on && wanted > 0 {
            if starts.len() == wanted {
                starts.pop_front();
            }
            starts.push_back(offset);
        }
        goes_on = text.splitn(4, |c| *c == b' ').nth(2) == Some(b"P");
        offset += length as u64;
    }
}

#[cfg(test)]
#[path = "reader_test.rs"]
mod tests;
