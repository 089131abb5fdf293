//! The messages between a client and the keeper.

use std::path::PathBuf;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::Failure;
use crate::config::{ContainerConfig, ProcessConfig, Resources};
use crate::log::Stream;

/// A client's requests. Postcard numbers the variants, so add new ones at the end and remove none: a daemon asks the
/// keeper of any version for the handover, and looks after the running containers if that fails.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Request {
    /// First message of every connection.
    Hello {
        /// The client's [`super::VERSION`].
        version: u32,
    },
    /// Refused; see [`Self::Create`].
    Reserved1,
    /// Runs the command. Answer: `Done` once it runs.
    Start {
        /// Container.
        id: String,
    },
    /// Sends a signal.
    Kill {
        /// Container.
        id: String,
        /// Number of the signal.
        signal: i32,
        /// To every process, not only the first.
        all: bool,
    },
    /// Freezes all processes.
    Pause {
        /// Container.
        id: String,
    },
    /// Resumes them.
    Resume {
        /// Container.
        id: String,
    },
    /// Runs another process. Without a terminal, three descriptors may be sent along: standard input, output
    /// and error. With a terminal, the answer `ExecStarted` carries the keeper's side of it.
    Exec {
        /// Container.
        id: String,
        /// What to run.
        process: Box<ProcessConfig>,
    },
    /// Waits for the end of an exec. Answer: `ExecExited`. Recent ends can be asked for again.
    WaitExec {
        /// Number from `ExecStarted`.
        exec: u64,
    },
    /// Sends a signal to an exec's process.
    KillExec {
        /// Number from `ExecStarted`.
        exec: u64,
        /// Number of the signal.
        signal: i32,
    },
    /// Sets the size of a container's terminal.
    Resize {
        /// Container.
        id: String,
        /// Lines.
        rows: u16,
        /// Characters per line.
        columns: u16,
    },
    /// Changes limits.
    Update {
        /// Container.
        id: String,
        /// The limits to change.
        resources: Box<Resources>,
    },
    /// Removes a container that has ended; with `force`, kills it first.
    Delete {
        /// Container.
        id: String,
        /// Kill it if it runs.
        force: bool,
    },
    /// Requests all records.
    List,
    /// Requests one record.
    Inspect {
        /// Container.
        id: String,
    },
    /// Turns this connection into a stream of events, starting with the containers that have already ended.
    Subscribe,
    /// Stores the descriptors sent along under a name, replacing those stored before.
    HoldDescriptors { name: String },
    /// Requests copies of the stored descriptors. Answer: `Descriptors`.
    TakeDescriptors { name: String },
    /// Closes the stored descriptors; it is not an error if there are none.
    DropDescriptors { name: String },
    /// Closes and reopens a container's log file.
    ReopenLog {
        /// Container.
        id: String,
    },
    /// Turns this connection into one for a container's output (as events) and input (`Input`, `CloseInput`).
    /// The container waits for a client that reads slowly.
    Attach {
        /// Container.
        id: String,
    },
    /// Bytes for the standard input of the attached container; no answer.
    Input(#[serde(with = "super::bytes")] Vec<u8>),
    /// End of the attached container's standard input; no answer.
    CloseInput,
    /// Replaces the keeper by the program at this path; containers and all state are kept.
    Upgrade {
        /// Absolute path of the new binary.
        binary: PathBuf,
    },
    /// Stops the keeper. Refused while containers run, unless forced: then it kills and removes all of them.
    Shutdown {
        /// Kill running containers.
        force: bool,
    },
    /// Refused; see [`Self::Create`].
    Reserved24,
    /// Refused; see [`Self::Create`].
    Reserved25,
    /// Refused; see [`Self::Create`].
    Reserved26,
    /// Like `Attach`, and tells where in the log the output begins that this connection gets.
    AttachAfterLog {
        /// Container.
        id: String,
    },
    /// Freezes containers until `Thaw`, but at most for `limit`. Answer: `Frozen`, once all processes have stopped.
    Freeze {
        /// Containers. Those that are unknown or do not run are left alone.
        ids: Vec<String>,
        /// Time after which the keeper thaws them by itself.
        limit: Duration,
    },
    /// Ends a freeze. Answer: `Thawed`.
    Thaw {
        /// Number from `Frozen`.
        freeze: u64,
    },
    /// Extends the node's lease; it is never shortened.
    RenewLease {
        /// Its end, on the clock of [`crate::since_boot`].
        until: Duration,
    },
    /// Creates a container whose command waits for `Start`. Answer: `Created`.
    ///
    /// Only a keeper of the client's own version gets it, so the configuration may change. The reserved numbers are those
    /// with which version 0.6 and earlier ask for a container.
    Create(Box<ContainerConfig>),
}

/// The keeper's answers.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Answer {
    /// Answer to `Hello`.
    Hello {
        /// The keeper's version.
        version: u32,
        /// Its process id.
        pid: i32,
    },
    /// The request was carried out.
    Done,
    /// Answer to `Create`.
    Created {
        /// Process id on the node of the container's first process.
        pid: i32,
    },
    /// Answer to `Exec`.
    ExecStarted {
        /// Number for `WaitExec` and `KillExec`.
        exec: u64,
        /// Process id on the node.
        pid: i32,
    },
    /// Answer to `WaitExec`.
    ExecExited(ExecExit),
    /// Answer to `List` and `Inspect`.
    Records(Vec<Record>),
    /// Answer to `TakeDescriptors`, with the descriptors.
    Descriptors,
    /// An event, on a connection that subscribed or attached.
    Event(Event),
    /// The request failed, and why.
    Refused(Failure),
    /// Answer to `AttachAfterLog`.
    Attached {
        /// The log's lines before this time, in nanoseconds since 1970, are all the output that came earlier.
        since_ns: u64,
    },
    /// Answer to `Freeze`.
    Frozen {
        /// Number for `Thaw`.
        freeze: u64,
    },
    /// Answer to `Thaw`.
    Thawed {
        /// False if the freeze ended earlier, or one of its containers was started or killed.
        held: bool,
    },
}

/// An event in a container's life.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Event {
    /// A container ended; all its output is in the log.
    Exited(Record),
    /// An exec ended.
    ExecExited(ExecExit),
    /// Output of the attached container.
    Output {
        /// Which output.
        stream: Stream,
        /// The bytes written.
        #[serde(with = "super::bytes")]
        bytes: Vec<u8>,
    },
}

/// How an exec ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExecExit {
    /// Container.
    pub id: String,
    /// Number of the exec.
    pub exec: u64,
    /// Exit code; 128 + signal if a signal ended it.
    pub exit_code: i32,
}

/// Stage in a container's life.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Status {
    /// Being prepared; Create is not answered yet.
    Creating,
    /// Waits for Start.
    Created,
    /// Its command runs.
    Running,
    /// Frozen.
    Paused,
    /// Ended.
    Exited,
}

/// The keeper's record of a container, kept until Delete. Times are wall-clock nanoseconds since 1970.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Record {
    /// Container.
    pub id: String,
    /// Process id of the first process on the node. After its end the number may belong to another process.
    pub pid: i32,
    /// Stage in its life.
    pub status: Status,
    /// When it was created.
    pub created_ns: u64,
    /// When its command was started.
    pub started_ns: Option<u64>,
    /// When it ended.
    pub finished_ns: Option<u64>,
    /// Exit code; 128 + signal if a signal ended it.
    pub exit_code: Option<i32>,
    /// Signal that ended it.
    pub signal: Option<i32>,
    /// Whether the kernel killed one of its processes because memory ran out.
    pub oom_killed: bool,
    /// Why its command did not run, or that the lease ended it ([`super::LEASE_EXPIRED`]).
    pub error: Option<Failure>,
    /// Requested settings that could not be applied.
    pub warnings: Vec<String>,
    /// Path of its control groups, for [`crate::runtime::stats`].
    pub cgroup: String,
    /// Bytes of output that could not be written to the log.
    pub log_bytes_lost: u64,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::FailureKind;

    /// A new daemon talks to the keeper of the version before. A variant that is put in front of others changes their
    /// numbers, so late ones of each kind are pinned here.
    #[test]
    fn released_variants_keep_their_numbers() {
        fn number(message: &impl Serialize) -> u8 {
            postcard::to_stdvec(message).unwrap()[0]
        }
        assert_eq!(number(&Request::Upgrade { binary: PathBuf::new() }), 22);
        assert_eq!(number(&Request::Shutdown { force: false }), 23);
        assert_eq!(number(&Request::AttachAfterLog { id: String::new() }), 27);
        assert_eq!(number(&Request::RenewLease { until: Duration::ZERO }), 30);
        assert_eq!(number(&Answer::Refused(Failure::new(FailureKind::NotFound, ""))), 8);
        assert_eq!(number(&Answer::Attached { since_ns: 0 }), 9);
        assert_eq!(number(&Event::Output { stream: Stream::Stdout, bytes: Vec::new() }), 2);
    }
}
