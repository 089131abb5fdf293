//! The log of a run, and its hash. Two runs are the same if their hashes are.

use std::collections::VecDeque;
use std::fmt;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::chance::mix;

/// Number of lines to keep if not all are kept.
const TAIL: usize = 60;

/// The log of one run.
#[derive(Debug)]
pub(crate) struct Events {
    began: Instant,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    hash: u64,
    count: u64,
    keep_all: bool,
    lines: VecDeque<String>,
}

impl Events {
    /// An empty log. Keeps all lines or only the last ones.
    #[expect(clippy::disallowed_methods, reason = "the simulated clock")]
    pub(crate) fn new(keep_all: bool) -> Self {
        Self { began: Instant::now(), state: Mutex::new(State { keep_all, ..State::default() }) }
    }

    /// The simulated time since the start of the run.
    pub(crate) fn elapsed(&self) -> Duration {
        self.began.elapsed()
    }

    pub(crate) fn note(&self, what: fmt::Arguments<'_>) {
        let line = format!("{:>9.3} {what}", self.elapsed().as_secs_f64());
        let mut state = self.state.lock();
        for piece in line.as_bytes().chunks(8) {
            let mut word = [0; 8];
            word[..piece.len()].copy_from_slice(piece);
            state.hash = mix(state.hash ^ u64::from_le_bytes(word));
        }
        state.count += 1;
        state.lines.push_back(line);
        if !state.keep_all && state.lines.len() > TAIL {
            state.lines.pop_front();
        }
    }

    /// The hash over all lines so far, and their number.
    pub(crate) fn identity(&self) -> (u64, u64) {
        let state = self.state.lock();
        (state.hash, state.count)
    }

    /// The lines that were kept.
    pub(crate) fn lines(&self) -> Vec<String> {
        self.state.lock().lines.iter().cloned().collect()
    }
}
