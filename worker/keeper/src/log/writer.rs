//! Writes a container's log and rotates its files.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::Path;

use super::files::{numbered, serial, set_serial};
use super::line::{Stream, write_line};
use crate::config::LogConfig;
use crate::time::now_ns;

/// Writes the current log file. It never blocks the container's output: bytes that cannot be written are
/// counted and dropped, and a line in the log says so as soon as one can be written.
#[derive(Debug)]
pub(crate) struct LogWriter {
    config: LogConfig,
    file: Option<File>,
    size: u64,
    lost: u64,
    /// How many of the lost bytes the log has mentioned.
    reported: u64,
}

impl LogWriter {
    /// Opens or creates the file; for `/dev/null` nothing is written.
    pub(crate) fn open(config: LogConfig) -> io::Result<Self> {
        let mut writer = Self { config, file: None, size: 0, lost: 0, reported: 0 };
        writer.reopen()?;
        Ok(writer)
    }

    /// Closes the file and opens the one that now has its name.
    pub(crate) fn reopen(&mut self) -> io::Result<()> {
        if self.config.path == Path::new("/dev/null") {
            return Ok(());
        }
        if let Some(parent) = self.config.path.parent() {
            fs::create_dir_all(parent)?;
        }
        let file = File::options().append(true).create(true).open(&self.config.path)?;
        self.size = file.metadata()?.len();
        if let Some(before) = self.file.as_ref().filter(|_| self.size == 0) {
            set_serial(&file, serial(before).saturating_add(1));
        }
        self.file = Some(file);
        Ok(())
    }

    /// Whether anything is written at all.
    pub(crate) fn is_kept(&self) -> bool {
        self.file.is_some()
    }

    /// The log's path and limits.
    pub(crate) fn config(&self) -> &LogConfig {
        &self.config
    }

    /// Bytes that could not be written.
    pub(crate) fn lost(&self) -> u64 {
        self.lost
    }

    /// Appends a line to `batch`, in the format that [`LogWriter::write`] takes.
    pub(crate) fn format(batch: &mut Vec<u8>, now_ns: u64, stream: Stream, bytes: &[u8], partial: bool) {
        write_line(now_ns, stream, bytes, partial, batch);
    }

    /// Writes complete lines, with one system call per file. A line that would exceed the file's size starts
    /// a new file.
    pub(crate) fn write(&mut self, mut batch: &[u8]) {
        while !batch.is_empty() {
            let fitting = self.fitting(batch);
            if fitting == 0 {
                if self.rotate().is_err() {
                    self.lost += batch.len() as u64;
                    return;
                }
                continue;
            }
            let (now, later) = batch.split_at(fitting);
            batch = later;
            if self.tell_loss().and_then(|()| self.append(now)).is_err() {
                self.lost += now.len() as u64;
            }
        }
    }

    fn tell_loss(&mut self) -> io::Result<()> {
        if self.reported == self.lost {
            return Ok(());
        }
        // The failed write may have left half a line.
        let mut line = vec![b'\n'];
        let text = b"skep: lines are missing here: the log could not be written";
        write_line(now_ns(), Stream::Stderr, text, false, &mut line);
        self.append(&line)?;
        self.reported = self.lost;
        Ok(())
    }

    fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        let Some(file) = &mut self.file else { return Ok(()) };
        file.write_all(bytes)?;
        self.size += bytes.len() as u64;
        Ok(())
    }

    /// Number of bytes, in complete lines, that fit into the current file; an empty file takes at least one
    /// line.
    fn fitting(&self, batch: &[u8]) -> usize {
        let limit = self.config.size_max_bytes;
        let room = usize::try_from(limit.saturating_sub(self.size)).unwrap_or(usize::MAX);
        if limit == 0 || self.file.is_none() || batch.len() <= room {
            return batch.len();
        }
        let line_end = |part: &[u8]| part.iter().rposition(|c| *c == b'\n').map_or(0, |at| at + 1);
        match line_end(batch.get(..room).unwrap_or_default()) {
            0 if self.size == 0 => batch.iter().position(|c| *c == b'\n').map_or(batch.len(), |at| at + 1),
            fitting => fitting,
        }
    }

    fn rotate(&mut self) -> io::Result<()> {
        let path = self.config.path.clone();
        if self.config.files_max <= 1 {
            fs::remove_file(&path)?;
        }
        for number in (0..self.config.files_max.saturating_sub(1)).rev() {
            match fs::rename(numbered(&path, number), numbered(&path, number + 1)) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
                _ => {}
            }
        }
        self.reopen()
    }
}
