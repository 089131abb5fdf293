//! Splits a stream of bytes into lines, and long lines into parts.

use std::io::BufRead;

/// Longest part of a line in bytes, the usual value for the CRI format.
pub const PART_MAX: usize = 16 * 1024;

/// Holds the start of a line until its end arrives.
#[derive(Debug, Default)]
pub struct Splitter {
    pending: Vec<u8>,
}

impl Splitter {
    /// Adds bytes. Calls `line` for every line (`false`) or part of a long line (`true`) that they complete.
    pub fn push(&mut self, mut bytes: &[u8], mut line: impl FnMut(&[u8], bool)) {
        while !bytes.is_empty() {
            let room = PART_MAX - self.pending.len();
            let newline = find_newline(bytes.get(..=room).unwrap_or(bytes));
            let (end, skip, partial) = match newline {
                Some(at) => (at, 1, false),
                None if bytes.len() > room => (room, 0, true),
                None => {
                    self.pending.extend_from_slice(bytes);
                    return;
                }
            };
            if self.pending.is_empty() {
                line(&bytes[..end], partial);
            } else {
                self.pending.extend_from_slice(&bytes[..end]);
                line(&self.pending, partial);
                // Frees the memory, so that a quiet container does not keep that of one long line.
                self.pending = Vec::new();
            }
            bytes = &bytes[end + skip..];
        }
    }

    /// Passes on what is left when the stream has ended.
    pub fn finish(&mut self, line: impl FnOnce(&[u8])) {
        if !self.pending.is_empty() {
            line(&std::mem::take(&mut self.pending));
        }
    }

    /// The unfinished line, for the next keeper to continue.
    pub(crate) fn pending(&self) -> &[u8] {
        &self.pending
    }

    /// Continues an unfinished line.
    pub(crate) fn with_pending(pending: Vec<u8>) -> Self {
        Self { pending }
    }
}

/// The standard library searches a word at a time, which an iterator over bytes does not.
fn find_newline(bytes: &[u8]) -> Option<usize> {
    let mut rest = bytes;
    let last = rest.skip_until(b'\n').ok()?.checked_sub(1)?;
    (bytes.get(last) == Some(&b'\n')).then_some(last)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(chunks: &[&[u8]]) -> Vec<(usize, bool)> {
        let mut splitter = Splitter::default();
        let mut found = Vec::new();
        for chunk in chunks {
            splitter.push(chunk, |bytes, partial| found.push((bytes.len(), partial)));
        }
        splitter.finish(|bytes| found.push((bytes.len(), true)));
        found
    }

    #[test]
    fn lines_across_chunks() {
        assert_eq!(lines(&[b"ab\nc", b"d\n\n", b"e"]), [(2, false), (2, false), (0, false), (1, true)]);
    }

    #[test]
    fn long_lines_are_cut_and_exact_ones_not() {
        let long = vec![b'x'; PART_MAX + 5];
        assert_eq!(lines(&[&long, b"\n"]), [(PART_MAX, true), (5, false)]);
        assert_eq!(lines(&[&long[..PART_MAX], b"\n"]), [(PART_MAX, false)]);
    }
}
