//! Acknowledgements: the child reports each stored item to its parent through a pipe.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Read, Write};

/// Marks these lines in the output, since the test binary prints other text too.
const MARK: &str = "acknowledged ";

/// The child's end. Call [`Acks::tell`] after the store has confirmed a write.
#[derive(Clone, Copy, Debug)]
pub struct Acks {
    _private: (),
}

impl Acks {
    pub(crate) fn new() -> Self {
        Self { _private: () }
    }

    /// Reports that item `number` of `stream` is stored. The numbers within a stream must grow. Several
    /// threads may report at the same time, each for its own stream.
    ///
    /// # Panics
    /// When the parent is gone, which ends the child.
    pub fn tell(&self, stream: u64, number: u64) {
        // Write each line with a single call, so that lines of different threads do not mix.
        let line = format!("{MARK}{stream} {number}\n");
        let written = std::io::stdout().lock().write_all(line.as_bytes());
        assert!(written.is_ok(), "the parent is gone");
    }
}

/// Reads until the pipe closes and returns the last number of each stream. Calls `first` after the first
/// line.
pub(crate) fn collect(pipe: impl Read, mut first: impl FnMut()) -> BTreeMap<u64, u64> {
    let mut last = BTreeMap::new();
    for line in BufReader::new(pipe).lines().map_while(Result::ok) {
        let Some((_, reported)) = line.split_once(MARK) else { continue };
        let Some((stream, number)) = reported.split_once(' ') else { continue };
        if let (Ok(stream), Ok(number)) = (stream.parse(), number.parse()) {
            if last.is_empty() {
                first();
            }
            last.insert(stream, number);
        }
    }
    last
}
