//! Copies output into logs and to attached clients, and input from clients to containers.

use nix::sys::epoll::EpollFlags;
use rustix::io::Errno;

use super::connection::Mode;
use super::server::Keeper;
use super::sources::Source;
use crate::log::{LogWriter, Stream};
use crate::protocol::Event;
use crate::time::now_ns;

/// Bytes of input that may wait for a container. A client that sends more has to wait.
const INPUT_MAX: usize = 256 << 10;
/// Bytes of output that may wait for an attached client. With more, the container has to wait.
const OUTPUT_MAX: usize = 256 << 10;

/// Result of one read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ReadResult {
    /// Data; there may be more.
    Some,
    /// No data at present.
    Nothing,
    /// The end: there will be no more data.
    End,
}

impl Keeper {
    /// Handles an output that has data or has ended.
    pub(super) fn on_output(&mut self, id: &str, stream: Stream) {
        if self.pump(id, stream) == ReadResult::End {
            self.close_output(id, stream);
        }
    }

    /// Reads everything that is left, then closes the output.
    pub(super) fn drain(&mut self, id: &str, stream: Stream) {
        // A pipe holds about a megabyte at most. The limit of 256 reads guards against a process outside the
        // container that keeps writing.
        for _ in 0..256 {
            if self.pump(id, stream) != ReadResult::Some {
                break;
            }
        }
        self.close_output(id, stream);
    }

    /// Stops reading a container's output while an attached client is behind, and continues when none is. The container
    /// then blocks on its full pipe.
    pub(super) fn pace_output(&mut self, id: &str) {
        let behind = self.connections.values().any(|c| attached_to(&c.mode, id) && c.out.len() > OUTPUT_MAX);
        let Some(container) = self.containers.get_mut(id) else { return };
        for (stream, output) in
            [(Stream::Stdout, &mut container.stdout), (Stream::Stderr, &mut container.stderr)]
        {
            let Some(output) = output else { continue };
            // It has to leave the epoll set, which always reports a pipe whose writers are gone.
            if let Some(token) = output.token.take_if(|_| behind) {
                self.sources.remove(&output.fd, token);
            } else if !behind && output.token.is_none() {
                let source = Source::Output(id.to_owned(), stream);
                output.token = self.sources.add(&output.fd, EpollFlags::EPOLLIN, source).ok();
            }
        }
    }

    /// Parts the attached clients from a container that has ended, so that they do not hold up its next run.
    pub(super) fn finish_attached(&mut self, id: &str) {
        for connection in self.connections.values_mut().filter(|c| attached_to(&c.mode, id)) {
            connection.mode = Mode::Finished;
        }
    }

    /// Writes unfinished lines to a container's log, so that it has all that was read. Returns a time after its last
    /// line.
    pub(super) fn complete_log(&mut self, id: &str) -> u64 {
        let (now, mut batch) = (now_ns(), Vec::new());
        if let Some(container) = self.containers.get_mut(id) {
            for (stream, output) in
                [(Stream::Stdout, &mut container.stdout), (Stream::Stderr, &mut container.stderr)]
            {
                let Some(output) = output else { continue };
                output.splitter.finish(|rest| LogWriter::format(&mut batch, now, stream, rest, true));
            }
            container.log.write(&batch);
        }
        now + 1
    }

    /// Reads once.
    fn pump(&mut self, id: &str, stream: Stream) -> ReadResult {
        let Some(container) = self.containers.get_mut(id) else { return ReadResult::End };
        let output = match stream {
            Stream::Stdout => &mut container.stdout,
            Stream::Stderr => &mut container.stderr,
        };
        let Some(output) = output else { return ReadResult::End };
        let length = match rustix::io::read(&output.fd, &mut self.buffer[..]) {
            Err(Errno::INTR) => return ReadResult::Some,
            Err(Errno::AGAIN) => return ReadResult::Nothing,
            // The last process has closed the terminal.
            Ok(0) | Err(_) => return ReadResult::End,
            Ok(length) => length,
        };
        let bytes = self.buffer.get(..length).unwrap_or_default();
        if container.log.is_kept() {
            let mut batch = Vec::with_capacity(length + 64);
            let now = now_ns();
            output
                .splitter
                .push(bytes, |line, partial| LogWriter::format(&mut batch, now, stream, line, partial));
            container.log.write(&batch);
        }
        if self.connections.values().any(|c| attached_to(&c.mode, id)) {
            let event = Event::Output { stream, bytes: bytes.to_vec() };
            self.publish(&event, |mode| attached_to(mode, id));
        }
        ReadResult::Some
    }

    fn close_output(&mut self, id: &str, stream: Stream) {
        let Some(container) = self.containers.get_mut(id) else { return };
        let output = match stream {
            Stream::Stdout => container.stdout.take(),
            Stream::Stderr => container.stderr.take(),
        };
        let Some(mut output) = output else { return };
        if let Some(token) = output.token {
            self.sources.remove(&output.fd, token);
        }
        let mut batch = Vec::new();
        output.splitter.finish(|rest| LogWriter::format(&mut batch, now_ns(), stream, rest, true));
        if !batch.is_empty() {
            container.log.write(&batch);
        }
    }

    /// Writes input to a container; returns `false` if so much is pending that no more should be read from
    /// the client.
    pub(super) fn input(&mut self, id: &str, bytes: &[u8], close: bool) -> bool {
        let Some(input) = self.containers.get_mut(id).and_then(|c| c.input.as_mut()) else { return true };
        input.pending.extend_from_slice(bytes);
        input.closing |= close;
        self.on_input_room(id);
        let waiting = self.containers.get(id).and_then(|c| c.input.as_ref()).map(|input| input.pending.len());
        waiting.is_none_or(|waiting| waiting < INPUT_MAX)
    }

    /// Lets paused clients send input again.
    pub(super) fn resume_input(&mut self, id: &str) {
        let attached = self.connections.iter().filter(|(_, c)| attached_to(&c.mode, id));
        let numbers: Vec<u64> = attached.map(|(number, _)| *number).collect();
        numbers.into_iter().for_each(|number| self.set_paused_input(number, false));
    }

    /// Writes pending input, as much as the container accepts.
    pub(super) fn on_input_room(&mut self, id: &str) {
        let Some(container) = self.containers.get_mut(id) else { return };
        let terminal = container.terminal.is_some();
        let Some(input) = &mut container.input else { return };
        while !input.pending.is_empty() {
            match rustix::io::write(&input.fd, &input.pending) {
                Ok(written) => drop(input.pending.drain(..written)),
                Err(Errno::INTR) => {}
                Err(Errno::AGAIN) => {
                    if input.token.is_none() {
                        let source = Source::Input(id.to_owned());
                        input.token = self.sources.add(&input.fd, EpollFlags::EPOLLOUT, source).ok();
                    }
                    return;
                }
                Err(_) => {
                    input.pending.clear();
                    input.closing = true;
                }
            }
        }
        if let Some(token) = input.token.take() {
            self.sources.remove(&input.fd, token);
        }
        // A terminal's input does not end by closing: the client sends the end-of-input character.
        if input.closing && !terminal {
            container.input = None;
        }
        self.resume_input(id);
    }
}

fn attached_to(mode: &Mode, id: &str) -> bool {
    matches!(mode, Mode::Attached(attached) if attached == id)
}
