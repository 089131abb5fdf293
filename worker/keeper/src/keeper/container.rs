//! The keeper's state of one container.

use std::fs::File;
use std::io;
use std::os::fd::OwnedFd;

use rustix::fs::OFlags;
use rustix::pipe::{PipeFlags, pipe_with};

use crate::Failure;
use crate::config::ContainerConfig;
use crate::log::{LogWriter, Splitter};
use crate::protocol::{Record, Status};
use crate::runtime::{Channel, ContainerHandle, Stdio};
use crate::time::now_ns;

/// One container.
#[derive(Debug)]
pub(super) struct Container {
    pub(super) record: Record,
    pub(super) handle: ContainerHandle,
    /// The first process.
    pub(super) pidfd: Option<OwnedFd>,
    /// Connection to its setup code, which reports until the command runs.
    pub(super) channel: Option<(Channel, u64)>,
    pub(super) stdout: Option<Output>,
    pub(super) stderr: Option<Output>,
    pub(super) input: Option<Input>,
    pub(super) terminal: Option<OwnedFd>,
    pub(super) log: LogWriter,
    /// Why the command did not run; kept until the process has ended.
    pub(super) failure: Option<Failure>,
    /// True once the setup code was told to run the command.
    pub(super) starting: bool,
    /// The connection that waits for the answer to Create or Start.
    pub(super) waiting: Option<u64>,
    /// Whether it is deleted when its process has ended, and the connections that wait for that.
    pub(super) deleting: bool,
    pub(super) delete_waiting: Vec<u64>,
}

/// An output that is being read.
#[derive(Debug)]
pub(super) struct Output {
    pub(super) fd: OwnedFd,
    /// None while it is not read, because an attached client is behind.
    pub(super) token: Option<u64>,
    pub(super) splitter: Splitter,
}

/// Standard input that is being written.
#[derive(Debug)]
pub(super) struct Input {
    pub(super) fd: OwnedFd,
    pub(super) pending: Vec<u8>,
    /// Set while waiting for room.
    pub(super) token: Option<u64>,
    /// Close when everything is written.
    pub(super) closing: bool,
}

/// The keeper's ends of a container's pipes.
pub(super) struct PipeEnds {
    pub(super) stdin: Option<OwnedFd>,
    pub(super) stdout: Option<OwnedFd>,
    pub(super) stderr: Option<OwnedFd>,
}

impl Container {
    /// A container whose first process has just been started.
    pub(super) fn new(config: &ContainerConfig, pid: i32, pidfd: OwnedFd, log: LogWriter) -> Self {
        let handle = ContainerHandle::of(config);
        let record = Record {
            id: config.id.clone(),
            pid,
            status: Status::Creating,
            created_ns: now_ns(),
            started_ns: None,
            finished_ns: None,
            exit_code: None,
            signal: None,
            oom_killed: false,
            error: None,
            warnings: Vec::new(),
            cgroup: handle.cgroup.clone(),
            log_bytes_lost: 0,
        };
        let mut container = Self::restored(record, handle, log);
        container.pidfd = Some(pidfd);
        container
    }

    /// A container with nothing open except its log.
    pub(super) fn restored(record: Record, handle: ContainerHandle, log: LogWriter) -> Self {
        Self {
            record,
            handle,
            pidfd: None,
            channel: None,
            stdout: None,
            stderr: None,
            input: None,
            terminal: None,
            log,
            failure: None,
            starting: false,
            waiting: None,
            deleting: false,
            delete_waiting: Vec::new(),
        }
    }

    /// Whether its process is still running.
    pub(super) fn alive(&self) -> bool {
        self.record.status != Status::Exited && self.pidfd.is_some()
    }

    /// The present record.
    pub(super) fn record(&self) -> Record {
        Record { log_bytes_lost: self.log.lost(), ..self.record.clone() }
    }
}

/// Pipes for a container without a terminal; `/dev/null` for streams that are not wanted.
pub(super) fn stdio(terminal: bool, stdin_open: bool) -> io::Result<(Stdio, PipeEnds)> {
    let null = || File::options().read(true).write(true).open("/dev/null").map(OwnedFd::from);
    if terminal {
        let stdio = Stdio { stdin: null()?, stdout: null()?, stderr: null()? };
        return Ok((stdio, PipeEnds { stdin: None, stdout: None, stderr: None }));
    }
    let pipe = || pipe_with(PipeFlags::CLOEXEC);
    let (stdout_read, stdout) = pipe()?;
    let (stderr_read, stderr) = pipe()?;
    let (stdin, stdin_write) = match stdin_open {
        true => pipe().map(|(read, write)| (read, Some(write)))?,
        false => (null()?, None),
    };
    for fd in [Some(&stdout_read), Some(&stderr_read), stdin_write.as_ref()].into_iter().flatten() {
        rustix::fs::fcntl_setfl(fd, OFlags::NONBLOCK)?;
    }
    let ends = PipeEnds { stdin: stdin_write, stdout: Some(stdout_read), stderr: Some(stderr_read) };
    Ok((Stdio { stdin, stdout, stderr }, ends))
}
