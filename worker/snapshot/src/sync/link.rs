//! Messages on a byte stream, and failures on their way to the other side.

use std::io::{self, BufReader, Read, Write};

use super::{Message, frame};
use crate::{Error, Result};

/// Output is written when this much has gathered.
const BUFFER_BYTES: usize = 128 << 10;
/// How much a side that has failed reads while it waits for the other one to notice. A listing may be on its way.
const DRAIN_BYTES_MAX: usize = 2 << 30;
/// The most of the other side's error that is shown.
const TEXT_LETTERS_MAX: usize = 2000;

pub(crate) struct Link<'a> {
    stream: BufReader<&'a mut dyn Stream>,
    output: Vec<u8>,
    frame: Vec<u8>,
    bytes_at: usize,
    sent_bytes: u64,
}

trait Stream: Read + Write {}
impl<T: Read + Write> Stream for T {}

/// Tells the other side why this one does not take part in a transfer.
pub fn refuse(mut stream: impl Read + Write, reason: &str) {
    Link::new(&mut stream).fail(reason);
}

impl<'a> Link<'a> {
    fn new(stream: &'a mut dyn Stream) -> Self {
        let stream = BufReader::with_capacity(BUFFER_BYTES / 2, stream);
        Self { stream, output: Vec::new(), frame: Vec::new(), bytes_at: 0, sent_bytes: 0 }
    }

    /// Runs one side of a transfer, and tells the other side if it fails.
    pub(crate) fn run<T>(
        mut stream: impl Read + Write,
        side: impl FnOnce(&mut Link<'_>) -> Result<T>,
    ) -> Result<T> {
        let mut link = Link::new(&mut stream);
        let outcome = side(&mut link).and_then(|value| link.flush().map(|()| value));
        match &outcome {
            Ok(_) | Err(Error::Stream(_)) => {}
            Err(error @ (Error::Peer(_) | Error::OtherTrees(_) | Error::Cancelled)) => {
                drop(link.say_failed(&error.to_string()))
            }
            Err(error) => link.fail(&error.to_string()),
        }
        outcome
    }

    /// Reads on until the other side has heard the reason. Otherwise it would only see that its write fails.
    fn fail(&mut self, reason: &str) {
        let mut left = self.say_failed(reason).map_or(0, |()| DRAIN_BYTES_MAX);
        while left > 0 && self.receive().is_ok() {
            left = left.saturating_sub(self.frame.len());
        }
    }

    fn say_failed(&mut self, reason: &str) -> Result<()> {
        self.output.clear();
        self.send(&Message::Failed(reason.to_owned()))?;
        self.flush()
    }

    pub(crate) fn send(&mut self, message: &Message) -> Result<()> {
        self.send_with(message, &[])
    }

    pub(crate) fn send_with(&mut self, message: &Message, bytes: &[u8]) -> Result<()> {
        frame::write(&mut self.output, message, bytes).map_err(Error::protocol)?;
        if self.output.len() >= BUFFER_BYTES { self.flush() } else { Ok(()) }
    }

    pub(crate) fn flush(&mut self) -> Result<()> {
        if self.output.is_empty() {
            return Ok(());
        }
        let stream = self.stream.get_mut();
        stream.write_all(&self.output).and_then(|()| stream.flush()).map_err(Error::Stream)?;
        self.sent_bytes += self.output.len() as u64;
        self.output.clear();
        Ok(())
    }

    /// Sends what has gathered, and waits for the next message.
    pub(crate) fn receive(&mut self) -> Result<Message> {
        self.flush()?;
        let message;
        (message, self.bytes_at) =
            frame::read(&mut self.stream, &mut self.frame).map_err(|error| match error.kind() {
                io::ErrorKind::InvalidData => Error::protocol(error),
                io::ErrorKind::UnexpectedEof => Error::Stream(io::Error::other("it was closed")),
                _ => Error::Stream(error),
            })?;
        match message {
            Message::Failed(text) => {
                let shown = text.chars().filter(|letter| !letter.is_control()).take(TEXT_LETTERS_MAX);
                Err(Error::from_peer(shown.collect()))
            }
            message => Ok(message),
        }
    }

    /// The raw bytes of the last message.
    pub(crate) fn bytes(&self) -> &[u8] {
        &self.frame[self.bytes_at..]
    }

    /// The length of the last message.
    pub(crate) fn frame_bytes(&self) -> usize {
        self.frame.len()
    }

    pub(crate) fn sent_bytes(&self) -> u64 {
        self.sent_bytes
    }
}

impl Message {
    /// The error for a message that is not allowed where it came.
    pub(crate) fn out_of_turn() -> Error {
        Error::protocol("a message came out of turn")
    }
}
