//! The keeper's client: one method per request.

use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use super::link::{Link, late};
use super::{Attached, Events};
use crate::config::{ContainerConfig, ProcessConfig, Resources};
use crate::protocol::{Answer, Record, Request};
use crate::{Error, Result};

/// A blocking client that makes one request at a time. After [`Error::Timeout`], [`Error::Io`] or
/// [`Error::Protocol`] the connection is unusable: connect again. Every method also fails with
/// [`Error::Refused`] if the keeper refuses the request.
#[derive(Debug)]
pub struct Client {
    link: Link,
    socket: PathBuf,
    timeout: Duration,
}

/// A process that was started in a container.
#[derive(Debug)]
pub struct StartedExec {
    /// Number for [`Client::wait_exec`] and [`Client::kill_exec`].
    pub exec: u64,
    /// Process id on the node.
    pub pid: i32,
    /// With a terminal: the side to read from and write to. Set its size with `TIOCSWINSZ`.
    pub terminal: Option<OwnedFd>,
}

impl Client {
    /// Connects to the keeper at `socket`. `timeout` is the time limit for each answer.
    ///
    /// # Errors
    /// If no keeper listens there, or it speaks another protocol version.
    pub fn connect(socket: &Path, timeout: Duration) -> Result<Self> {
        Ok(Self { link: Link::connect(socket, timeout)?, socket: socket.to_owned(), timeout })
    }

    /// Process id of the keeper.
    #[must_use]
    pub fn keeper_pid(&self) -> i32 {
        self.link.keeper_pid()
    }

    /// Creates a container whose command waits for [`Self::start`]. Returns the process id of its first
    /// process; `/proc/<pid>/ns/net` is the namespace to set up a network in.
    ///
    /// # Errors
    /// See [`crate::FailureKind`]; nothing is left behind.
    pub fn create(&mut self, config: &ContainerConfig) -> Result<i32> {
        match self.call("Create", Request::Create(Box::new(config.clone())), Vec::new())? {
            (Answer::Created { pid }, _) => Ok(pid),
            _ => unexpected("Create"),
        }
    }

    /// Runs a created container's command.
    ///
    /// # Errors
    /// If it cannot be run. The container has then exited with code 127 or 126.
    pub fn start(&mut self, id: &str) -> Result<()> {
        self.done("Start", Request::Start { id: id.into() }, Vec::new())
    }

    /// Sends a signal to the first process, or with `all` to every process.
    ///
    /// # Errors
    /// If the container has ended.
    pub fn kill(&mut self, id: &str, signal: i32, all: bool) -> Result<()> {
        self.done("Kill", Request::Kill { id: id.into(), signal, all }, Vec::new())
    }

    /// Freezes all processes.
    ///
    /// # Errors
    /// If the container does not run.
    pub fn pause(&mut self, id: &str) -> Result<()> {
        self.done("Pause", Request::Pause { id: id.into() }, Vec::new())
    }

    /// Resumes a paused container.
    ///
    /// # Errors
    /// If it is not paused.
    pub fn resume(&mut self, id: &str) -> Result<()> {
        self.done("Resume", Request::Resume { id: id.into() }, Vec::new())
    }

    /// Freezes those of the containers that run, for at most `limit`. Returns the number for [`Self::thaw`] once all
    /// their processes have stopped.
    ///
    /// # Errors
    /// [`crate::FailureKind::Limit`] if they do not stop within the limit, or the node has no freezer.
    pub fn freeze(&mut self, ids: &[String], limit: Duration) -> Result<u64> {
        let before = self.timeout;
        self.timeout = before.saturating_add(limit);
        let answer = self.call("Freeze", Request::Freeze { ids: ids.to_vec(), limit }, Vec::new());
        self.timeout = before;
        match answer? {
            (Answer::Frozen { freeze }, _) => Ok(freeze),
            _ => unexpected("Freeze"),
        }
    }

    /// Ends a freeze; paused containers stay paused. Returns whether the freeze held all the time.
    ///
    /// # Errors
    /// Only connection errors.
    pub fn thaw(&mut self, freeze: u64) -> Result<bool> {
        match self.call("Thaw", Request::Thaw { freeze }, Vec::new())? {
            (Answer::Thawed { held }, _) => Ok(held),
            _ => unexpected("Thaw"),
        }
    }

    /// Lets leased containers run until [`crate::since_boot`] reaches `until`.
    ///
    /// # Errors
    /// Only connection errors.
    pub fn renew_lease(&mut self, until: Duration) -> Result<()> {
        self.done("RenewLease", Request::RenewLease { until }, Vec::new())
    }

    /// Runs another process in a running container. `stdio` is for processes without a terminal; `None` means
    /// `/dev/null`.
    ///
    /// # Errors
    /// If the command does not exist, or the container does not run.
    pub fn exec(
        &mut self,
        id: &str,
        process: &ProcessConfig,
        stdio: Option<[OwnedFd; 3]>,
    ) -> Result<StartedExec> {
        let request = Request::Exec { id: id.into(), process: Box::new(process.clone()) };
        let descriptors = stdio.map(Vec::from).unwrap_or_default();
        match self.call("Exec", request, descriptors)? {
            (Answer::ExecStarted { exec, pid }, fds) => {
                Ok(StartedExec { exec, pid, terminal: fds.into_iter().next() })
            }
            _ => unexpected("Exec"),
        }
    }

    /// Waits at most `timeout` for the end of an exec, and returns its exit code. The code is returned only
    /// once.
    ///
    /// # Errors
    /// [`Error::Timeout`]. This connection is then unusable, but another one may wait again.
    pub fn wait_exec(&mut self, exec: u64, timeout: Duration) -> Result<i32> {
        let before = std::mem::replace(&mut self.timeout, timeout);
        let answer = self.call("WaitExec", Request::WaitExec { exec }, Vec::new());
        self.timeout = before;
        match answer? {
            (Answer::ExecExited(exit), _) => Ok(exit.exit_code),
            _ => unexpected("WaitExec"),
        }
    }

    /// Sends a signal to an exec's process.
    ///
    /// # Errors
    /// If it has ended.
    pub fn kill_exec(&mut self, exec: u64, signal: i32) -> Result<()> {
        self.done("KillExec", Request::KillExec { exec, signal }, Vec::new())
    }

    /// Sets the size of a container's terminal.
    ///
    /// # Errors
    /// If it has none.
    pub fn resize(&mut self, id: &str, rows: u16, columns: u16) -> Result<()> {
        self.done("Resize", Request::Resize { id: id.into(), rows, columns }, Vec::new())
    }

    /// Changes the limits that are set in `resources`.
    ///
    /// # Errors
    /// If the kernel refuses one; those before it stay changed.
    pub fn update(&mut self, id: &str, resources: &Resources) -> Result<()> {
        let request = Request::Update { id: id.into(), resources: Box::new(resources.clone()) };
        self.done("Update", request, Vec::new())
    }

    /// Removes a container that does not run, or with `force` any container. Returns when its control groups
    /// are gone.
    ///
    /// # Errors
    /// If it runs, or its groups cannot be removed.
    pub fn delete(&mut self, id: &str, force: bool) -> Result<()> {
        self.done("Delete", Request::Delete { id: id.into(), force }, Vec::new())
    }

    /// Records of all containers.
    ///
    /// # Errors
    /// Only connection errors.
    pub fn list(&mut self) -> Result<Vec<Record>> {
        self.records("List", Request::List)
    }

    /// Record of one container.
    ///
    /// # Errors
    /// If there is none.
    pub fn inspect(&mut self, id: &str) -> Result<Record> {
        let records = self.records("Inspect", Request::Inspect { id: id.into() })?;
        records.into_iter().next().map_or_else(|| unexpected("Inspect"), Ok)
    }

    /// Opens another connection for events. It begins with the containers that have already ended.
    ///
    /// # Errors
    /// Those of connecting.
    pub fn subscribe(&self) -> Result<Events> {
        let mut other = Self::connect(&self.socket, self.timeout)?;
        other.done("Subscribe", Request::Subscribe, Vec::new())?;
        Ok(Events::new(other.link))
    }

    /// Opens another connection for a running container's output and input.
    ///
    /// # Errors
    /// If the container has ended.
    pub fn attach(&self, id: &str) -> Result<Attached> {
        let mut other = Self::connect(&self.socket, self.timeout)?;
        other.done("Attach", Request::Attach { id: id.into() }, Vec::new())?;
        Ok(Attached::new(other.link, self.timeout))
    }

    /// The same for a client that also reads the log. Also returns the time, in nanoseconds since 1970, before which
    /// the log's lines are exactly the earlier output.
    ///
    /// # Errors
    /// If the container has ended.
    pub fn attach_after_log(&self, id: &str) -> Result<(Attached, u64)> {
        let mut other = Self::connect(&self.socket, self.timeout)?;
        match other.call("AttachAfterLog", Request::AttachAfterLog { id: id.into() }, Vec::new())? {
            (Answer::Attached { since_ns }, _) => Ok((Attached::new(other.link, self.timeout), since_ns)),
            _ => unexpected("AttachAfterLog"),
        }
    }

    /// Stores copies of descriptors (at most 253) in the keeper, replacing those stored under `name` before.
    ///
    /// # Errors
    /// If a descriptor cannot be copied.
    pub fn hold_descriptors(&mut self, name: &str, descriptors: &[BorrowedFd<'_>]) -> Result<()> {
        let copies: std::io::Result<Vec<OwnedFd>> =
            descriptors.iter().map(|fd| fd.try_clone_to_owned()).collect();
        let copies = copies.map_err(|e| Error::io("copying descriptors", e))?;
        self.done("HoldDescriptors", Request::HoldDescriptors { name: name.into() }, copies)
    }

    /// Copies of the descriptors stored under `name`, in order; the keeper keeps its own.
    ///
    /// # Errors
    /// If there are none.
    pub fn take_descriptors(&mut self, name: &str) -> Result<Vec<OwnedFd>> {
        match self.call("TakeDescriptors", Request::TakeDescriptors { name: name.into() }, Vec::new())? {
            (Answer::Descriptors, fds) => Ok(fds),
            _ => unexpected("TakeDescriptors"),
        }
    }

    /// Closes the descriptors stored under `name`.
    ///
    /// # Errors
    /// Only connection errors.
    pub fn drop_descriptors(&mut self, name: &str) -> Result<()> {
        self.done("DropDescriptors", Request::DropDescriptors { name: name.into() }, Vec::new())
    }

    /// Closes and reopens a container's log file, after it was moved.
    ///
    /// # Errors
    /// If it cannot be opened.
    pub fn reopen_log(&mut self, id: &str) -> Result<()> {
        self.done("ReopenLog", Request::ReopenLog { id: id.into() }, Vec::new())
    }

    /// Replaces the running keeper by the program at `binary`. All other connections are closed; this one
    /// stays open.
    ///
    /// # Errors
    /// If it cannot be run, or a container is just being started.
    pub fn upgrade(&mut self, binary: &Path) -> Result<()> {
        self.done("Upgrade", Request::Upgrade { binary: binary.to_owned() }, Vec::new())
    }

    /// Stops the keeper; with `force` it first kills and removes all containers.
    ///
    /// # Errors
    /// If containers run and `force` is not given.
    pub fn shutdown(&mut self, force: bool) -> Result<()> {
        self.done("Shutdown", Request::Shutdown { force }, Vec::new())
    }

    fn records(&mut self, name: &'static str, request: Request) -> Result<Vec<Record>> {
        match self.call(name, request, Vec::new())? {
            (Answer::Records(records), _) => Ok(records),
            _ => unexpected(name),
        }
    }

    fn done(&mut self, name: &'static str, request: Request, descriptors: Vec<OwnedFd>) -> Result<()> {
        match self.call(name, request, descriptors)? {
            (Answer::Done, _) => Ok(()),
            _ => unexpected(name),
        }
    }

    fn call(
        &mut self,
        name: &'static str,
        request: Request,
        descriptors: Vec<OwnedFd>,
    ) -> Result<(Answer, Vec<OwnedFd>)> {
        let deadline = Instant::now() + self.timeout;
        self.link.send(&request, descriptors, deadline)?;
        match self.link.receive(Some(deadline))? {
            Some((Answer::Refused(failure), _)) => Err(failure.into()),
            Some(answer) => Ok(answer),
            None => Err(late(name, self.timeout)),
        }
    }
}

impl AsFd for Client {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.link.as_fd()
    }
}

fn unexpected<T>(name: &str) -> Result<T> {
    Err(Error::Protocol(format!("unexpected answer to {name}")))
}
