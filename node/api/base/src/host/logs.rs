//! Lines of container logs.

use bytes::Bytes;
use futures::stream::BoxStream;

use super::error::HostError;

/// Selects lines of a container's log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LogOptions {
    /// Skip older lines. In nanoseconds since the Unix epoch; 0 means no limit.
    pub since_ns: u64,
    /// Skip newer lines. In nanoseconds since the Unix epoch; 0 means no limit.
    pub until_ns: u64,
    /// Return only this number of lines from the end.
    pub tail: Option<u64>,
    /// Wait for new lines while the container is running.
    pub follow: bool,
}

/// The output stream that a line was written to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogOrigin {
    /// Standard output.
    Stdout,
    /// Standard error.
    Stderr,
}

/// One line of a container's output.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogLine {
    /// When it was written, in nanoseconds since the Unix epoch.
    pub at_ns: u64,
    /// The output stream.
    pub origin: LogOrigin,
    /// The text, including its line end.
    pub text: Bytes,
}

/// Lines of a log, oldest first.
pub type LogStream = BoxStream<'static, Result<LogLine, HostError>>;
