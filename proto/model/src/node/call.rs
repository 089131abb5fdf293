//! Calls to a single node that last as long as the user watches: logs, commands in containers, their ports and files, and
//! reports.

use crate::{CallId, Hook, TaskId};

/// A request to a node whose answer is a stream.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum NodeCall {
    /// Reads the log of a task's container.
    Logs(TaskId, LogQuery),
    /// Runs a command in a task's container. Without one, attaches to the container's own process.
    Exec(TaskId, ExecSpec),
    /// Reads a report, named by its path in the node's API. The answer is sent like the output of a command.
    Report(String),
    /// Reaches a port or the files of a task's container.
    Reach(TaskId, Reach),
}

/// What is reached in a task's container. After `Begun`, the node sends one `Answer`. Bytes travel as `Data`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum Reach {
    /// Connects to a TCP port. After the answer, bytes travel in both directions.
    Port(u16),
    /// Describes what is at a path.
    Stat(String),
    /// The same, followed by an archive of it.
    Pack(String),
    /// Unpacks the archive that the caller sends. The answer comes at the end.
    Unpack {
        /// The directory for the files.
        path: String,
        /// Whether it is an error if a directory would replace something else, or something else a directory.
        keeps_kinds: bool,
        /// Whether the files belong to the container's user instead of whom the archive names.
        to_user: bool,
    },
}

/// A call as it is sent to the node.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct RelayedCall {
    /// Identifies the call.
    pub id: CallId,
    /// What is asked for.
    pub call: NodeCall,
}

/// Selects lines of a log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct LogQuery {
    /// Only lines written at or after this time, in nanoseconds since the epoch; 0 for no limit.
    pub since_ns: u64,
    /// Only lines written at or before this time; 0 for no limit.
    pub until_ns: u64,
    /// Only this many lines from the end.
    pub tail: Option<u64>,
    /// Keep sending new lines while the container runs.
    pub follow: bool,
}

/// A command in a container.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct ExecSpec {
    /// The command, its user and its working directory.
    pub command: Hook,
    /// True if it gets a terminal.
    pub tty: bool,
    /// True if it reads input from the user.
    pub stdin: bool,
}

/// One message of a call, in either direction. The node ends a command with `Exit` or `Failed`; other
/// streams simply end.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum CallPiece {
    /// The node has started to work on the call.
    Begun,
    /// One line of a log.
    Line {
        /// When it was written, nanoseconds since the epoch.
        at_ns: u64,
        /// True if it was written to standard error.
        stderr: bool,
        /// The line, including its line end.
        text: Vec<u8>,
    },
    /// Output of a command.
    Output {
        /// True if it was written to standard error.
        stderr: bool,
        bytes: Vec<u8>,
    },
    /// Input for a command.
    Input(Vec<u8>),
    InputEnd,
    /// The new size of the command's terminal.
    Resize {
        /// Number of lines.
        rows: u16,
        /// Number of columns.
        columns: u16,
    },
    /// The command ended with this exit code.
    Exit(i32),
    /// The outcome of a [`Reach`].
    Answer {
        /// A status of the API.
        status: u16,
        /// The reason for a failure, or the description of a path.
        text: String,
    },
    /// Bytes of a connection or an archive.
    Data(Vec<u8>),
    /// The sender has no more bytes. A stream that ends without this was interrupted.
    DataEnd,
    /// The call failed.
    Failed {
        /// True if the node has no such container.
        missing: bool,
        /// The exit code to show for a command that could not be run. None for other failures.
        exit_code: Option<i32>,
        reason: String,
    },
}
