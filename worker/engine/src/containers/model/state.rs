//! The stages in a container's life.

use serde::{Deserialize, Serialize};
use skep_keeper::protocol::{Record, Status};

/// Stages in a container's life.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Phase {
    /// It is being created.
    #[default]
    Making,
    /// It is created but not started.
    Created,
    /// It runs.
    Running,
    /// It ended.
    Exited,
}

/// Current state of a container.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ContainerState {
    /// Its stage.
    pub phase: Phase,
    /// PID of its first process while it runs.
    pub pid: Option<u32>,
    /// When it was started, nanoseconds since the epoch; 0 when it was not.
    pub started_ns: u64,
    /// When it ended; 0 when it has not.
    pub finished_ns: u64,
    /// The exit code, or 128 plus the signal's number.
    pub exit_code: Option<i32>,
    /// True if the kernel killed one of its processes because memory ran out.
    pub oom_killed: bool,
    pub error: String,
    /// True when it was killed by a restart of the machine or of the keeper.
    #[serde(default)]
    pub killed_with_host: bool,
    /// True while its processes are frozen.
    #[serde(default)]
    pub paused: bool,
    /// True once the container has been removed.
    #[serde(skip)]
    pub removed: bool,
    /// How many of its processes the kernel had killed for memory at the last look; none before the first.
    #[serde(skip)]
    pub oom_kills: Option<u64>,
}

impl ContainerState {
    /// The state according to the keeper's record.
    pub(crate) fn of(record: &Record) -> Self {
        let phase = match record.status {
            Status::Exited => Phase::Exited,
            Status::Running | Status::Paused => Phase::Running,
            Status::Creating | Status::Created => Phase::Created,
        };
        let ended = phase == Phase::Exited;
        Self {
            phase,
            pid: if ended { None } else { u32::try_from(record.pid).ok() },
            started_ns: record.started_ns.unwrap_or_default(),
            finished_ns: record.finished_ns.unwrap_or_default(),
            exit_code: if ended { record.exit_code } else { None },
            oom_killed: record.oom_killed,
            error: record.error.as_ref().map(ToString::to_string).unwrap_or_default(),
            killed_with_host: false,
            paused: record.status == Status::Paused,
            removed: false,
            oom_kills: None,
        }
    }

    /// The state of a container whose keeper is gone: it was killed together with the keeper.
    pub(crate) fn lost(self, now_ns: u64) -> Self {
        Self {
            phase: Phase::Exited,
            pid: None,
            finished_ns: now_ns,
            exit_code: Some(137),
            error: "the container was killed with its keeper or by a restart of the machine".into(),
            killed_with_host: true,
            ..self
        }
    }
}
