//! The access log. Requests add lines to a buffer, and a thread of its own writes them.

use std::fs::File;
use std::io::{self, Seek, Write};
use std::net::IpAddr;
use std::time::Duration;

use parking_lot::{Condvar, Mutex};
use serde::Serialize;

use crate::limits;

/// The pause between two writes, in which lines gather.
const GATHER: Duration = Duration::from_millis(20);
/// How long the end of the process waits for the disk.
const LAST_WRITE: Duration = Duration::from_secs(2);

#[derive(Default)]
pub(crate) struct AccessLog {
    waiting: Mutex<PendingLines>,
    changed: Condvar,
}

#[derive(Default)]
struct PendingLines {
    text: Vec<u8>,
    writing: bool,
    dropped: u64,
}

#[derive(Serialize)]
pub(crate) struct Line<'a> {
    /// When the response ended.
    pub(crate) time: String,
    pub(crate) route: &'a str,
    pub(crate) client: IpAddr,
    pub(crate) method: &'a str,
    pub(crate) host: &'a str,
    /// Without the query, which often holds secrets.
    pub(crate) path: &'a str,
    pub(crate) protocol: &'a str,
    pub(crate) status: u16,
    /// Of the response's body.
    pub(crate) bytes: u64,
    pub(crate) milliseconds: f64,
    pub(crate) task: Option<IpAddr>,
    pub(crate) version: Option<u64>,
    pub(crate) user_agent: Option<&'a str>,
}

impl AccessLog {
    pub(crate) fn add(&self, line: &Line<'_>) {
        let Ok(text) = serde_json::to_string(line) else { return };
        let mut waiting = self.waiting.lock();
        if waiting.text.len() + text.len() >= limits::ACCESS_LOG_WAITING {
            waiting.dropped += 1;
            return;
        }
        if waiting.text.is_empty() {
            self.changed.notify_all();
        }
        for character in text.chars() {
            // JSON lets more controls through than a terminal ignores.
            let _ = match character {
                '\u{7f}'..='\u{9f}' => write!(waiting.text, "\\u{:04x}", u32::from(character)),
                _ => waiting.text.write_all(character.encode_utf8(&mut [0; 4]).as_bytes()),
            };
        }
        waiting.text.push(b'\n');
    }

    pub(super) fn dropped(&self) -> u64 {
        self.waiting.lock().dropped
    }

    pub(super) fn wait_until_written(&self) {
        let busy = |waiting: &mut PendingLines| waiting.writing || !waiting.text.is_empty();
        self.changed.wait_while_for(&mut self.waiting.lock(), busy, LAST_WRITE);
    }

    /// Never returns.
    pub(super) fn write_to(&self, [current, earlier]: &[File; 2]) {
        loop {
            let mut waiting = self.waiting.lock();
            self.changed.wait_while(&mut waiting, |waiting| waiting.text.is_empty());
            let text = std::mem::take(&mut waiting.text);
            waiting.writing = true;
            drop(waiting);
            // A retired process writes to the same files.
            let written = current.lock().and_then(|()| append(current, earlier, &text));
            let _ = current.unlock();
            let mut waiting = self.waiting.lock();
            waiting.writing = false;
            if written.is_err() {
                waiting.dropped += text.iter().filter(|byte| **byte == b'\n').count() as u64;
            }
            drop(waiting);
            self.changed.notify_all();
            std::thread::sleep(GATHER);
        }
    }
}

/// Rotates by copying, since the process has no right to create or rename a file.
fn append(mut current: &File, mut earlier: &File, text: &[u8]) -> io::Result<()> {
    if current.metadata()?.len() + text.len() as u64 > limits::ACCESS_LOG_BYTES {
        earlier.set_len(0)?;
        current.rewind()?;
        io::copy(&mut current, &mut earlier)?;
        current.set_len(0)?;
    }
    current.write_all(text)
}
