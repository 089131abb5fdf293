//! Additional processes in containers (exec).

use std::collections::BTreeMap;
use std::fs::File;
use std::os::fd::OwnedFd;

use nix::sys::epoll::EpollFlags;

use super::connection::Mode;
use super::server::Keeper;
use super::sources::Source;
use crate::config::ProcessConfig;
use crate::error::StepContext;
use crate::protocol::{Answer, Event, ExecExit, Status};
use crate::runtime::{Channel, Received, Report, Runtime, Stdio};
use crate::{Failure, FailureKind};

/// Number of ended execs that are remembered for clients that ask late.
const ENDED_MAX: usize = 1024;

/// One additional process.
#[derive(Debug)]
pub(super) struct Exec {
    pub(super) id: String,
    /// Process id on the node, once known.
    pub(super) pid: Option<i32>,
    channel: Option<(Channel, u64)>,
    terminal: Option<OwnedFd>,
    failure: Option<Failure>,
    /// The connection that waits for the start.
    waiting: Option<u64>,
    /// Connections that wait for the end.
    end_waiting: Vec<u64>,
    /// The exit codes of the children that ended during its start, by process id. Its own may be among them: a
    /// short command can end before its id is reported.
    early_exits: BTreeMap<i32, i32>,
}

impl Keeper {
    /// Starts a process in the container `id`; connection `number` gets the answer when its command runs.
    pub(super) fn exec(
        &mut self,
        number: u64,
        id: &str,
        process: &ProcessConfig,
        descriptors: Vec<OwnedFd>,
    ) -> Result<(), Failure> {
        let stdio = stdio_of(descriptors)?;
        let container = self.container(id)?;
        if container.record.status != Status::Running {
            let status = container.record.status;
            return Err(Failure::state(format!("container {id} is {status:?}, not Running")));
        }
        let ended = || Failure::state(format!("container {id} has ended"));
        let init = container.pidfd.as_ref().ok_or_else(ended)?.try_clone();
        let init = init.step(FailureKind::System, || "descriptor")?;
        let handle = container.handle.clone();
        super::seal::check()?;
        let child = self.runtime.exec(&handle, &init, process, stdio)?;
        let exec = self.next_number();
        let token = self
            .sources
            .add(&child.channel, EpollFlags::EPOLLIN, Source::ExecReport(exec))
            .step(FailureKind::System, || "epoll")?;
        let channel = Some((child.channel, token));
        let id = id.to_owned();
        let waiting = Some(number);
        let started = Exec {
            id,
            pid: None,
            channel,
            terminal: None,
            failure: None,
            waiting,
            end_waiting: Vec::new(),
            early_exits: BTreeMap::new(),
        };
        self.execs.insert(exec, started);
        Ok(())
    }

    /// Handles the reports of an exec's setup.
    pub(super) fn on_exec_reports(&mut self, number: u64) {
        while let Some(exec) = self.execs.get_mut(&number) {
            let Some((channel, token)) = &exec.channel else { return };
            match channel.receive() {
                Received::Nothing => return,
                Received::Report(Report::Process(pid), _) => exec.pid = Some(pid),
                Received::Report(Report::Terminal, fd) => exec.terminal = fd,
                Received::Report(Report::Failed(failure), _) => exec.failure = Some(failure),
                Received::Report(Report::Warning(text), _) => {
                    let id = exec.id.clone();
                    if let Some(container) = self.containers.get_mut(&id) {
                        container.record.warnings.push(text);
                    }
                }
                Received::Report(Report::Ready, _) => {}
                Received::End => {
                    self.sources.remove(channel, *token);
                    exec.channel = None;
                    return self.exec_begun(number);
                }
            }
        }
    }

    /// The command runs, or has failed to start.
    fn exec_begun(&mut self, number: u64) {
        let Some(exec) = self.execs.get_mut(&number) else { return };
        let waiting = exec.waiting.take();
        let (answer, descriptors) = match (&exec.failure, exec.pid) {
            (None, Some(pid)) => {
                (Answer::ExecStarted { exec: number, pid }, exec.terminal.take().into_iter().collect())
            }
            (failure, _) => {
                let ended = || Failure::state(format!("container {} has ended", exec.id));
                (Answer::Refused(failure.clone().unwrap_or_else(ended)), Vec::new())
            }
        };
        let refused = matches!(answer, Answer::Refused(_));
        let early_exits = std::mem::take(&mut exec.early_exits);
        let exit_code = exec.pid.and_then(|pid| early_exits.get(&pid).copied());
        if refused {
            self.execs.remove(&number);
        }
        if let Some(connection) = waiting {
            self.answer(connection, &answer, descriptors);
        }
        if let (false, Some(code)) = (refused, exit_code) {
            self.exec_ended(number, code);
        }
    }

    /// Handles the end of a child that is not a container's first process: an exec, or the intermediate
    /// process that started it.
    pub(super) fn on_exec_exit(&mut self, pid: i32, code: i32) {
        let running = self.execs.iter().find(|(_, exec)| exec.channel.is_none() && exec.pid == Some(pid));
        if let Some((&number, _)) = running {
            return self.exec_ended(number, code);
        }
        for starting in self.execs.values_mut().filter(|exec| exec.channel.is_some()) {
            starting.early_exits.insert(pid, code);
        }
    }

    fn exec_ended(&mut self, number: u64, exit_code: i32) {
        let Some(exec) = self.execs.remove(&number) else { return };
        let exit = ExecExit { id: exec.id, exec: number, exit_code };
        // Also if a client waits: it may have given up just now, and will ask again.
        self.ended_execs.push_back(exit.clone());
        if self.ended_execs.len() > ENDED_MAX {
            self.ended_execs.pop_front();
        }
        for connection in exec.end_waiting {
            self.answer(connection, &Answer::ExecExited(exit.clone()), Vec::new());
        }
        self.publish(&Event::ExecExited(exit), |mode| *mode == Mode::Subscribed);
    }

    /// Answers `connection` when the exec has ended.
    pub(super) fn wait_exec(&mut self, connection: u64, number: u64) -> Result<(), Failure> {
        if let Some(exit) = self.ended_execs.iter().rfind(|exit| exit.exec == number) {
            self.answer(connection, &Answer::ExecExited(exit.clone()), Vec::new());
            return Ok(());
        }
        let mut waiting = std::mem::take(&mut self.running_exec(number)?.end_waiting);
        waiting.retain(|earlier| self.connections.contains_key(earlier));
        waiting.push(connection);
        self.running_exec(number)?.end_waiting = waiting;
        Ok(())
    }

    /// Sends a signal to an exec's process.
    pub(super) fn kill_exec(&mut self, number: u64, signal: i32) -> Result<(), Failure> {
        let pid = self.running_exec(number)?.pid;
        let pid = pid.and_then(rustix::process::Pid::from_raw);
        let signal = rustix::process::Signal::from_named_raw(signal);
        let (Some(pid), Some(signal)) = (pid, signal) else {
            return Err(Failure::new(
                FailureKind::Config,
                "the signal does not exist, or the process has not started yet",
            ));
        };
        // The process is our child and not yet reaped, so its number cannot belong to another one.
        let sent = match signal {
            // If it leads a process group, the processes that it started are killed too.
            rustix::process::Signal::KILL => rustix::process::kill_process_group(pid, signal)
                .or_else(|_| rustix::process::kill_process(pid, signal)),
            other => rustix::process::kill_process(pid, other),
        };
        sent.step(FailureKind::System, || format!("exec {number}"))
    }

    fn running_exec(&mut self, number: u64) -> Result<&mut Exec, Failure> {
        let missing =
            || Failure::new(FailureKind::NotFound, format!("exec {number} is not known to the keeper"));
        self.execs.get_mut(&number).ok_or_else(missing)
    }

    /// Forgets the ended execs of a container that is removed.
    pub(super) fn forget_execs(&mut self, id: &str) {
        self.ended_execs.retain(|exit| exit.id != id);
    }
}

/// An exec that a previous keeper started.
pub(super) fn inherited(id: String, pid: i32) -> Exec {
    Exec {
        id,
        pid: Some(pid),
        channel: None,
        terminal: None,
        failure: None,
        waiting: None,
        end_waiting: Vec::new(),
        early_exits: BTreeMap::new(),
    }
}

/// The descriptors that were sent, or three times `/dev/null`.
fn stdio_of(descriptors: Vec<OwnedFd>) -> Result<Stdio, Failure> {
    let null = || {
        let file = File::options().read(true).write(true).open("/dev/null");
        file.map(OwnedFd::from).step(FailureKind::System, || "/dev/null")
    };
    match <[OwnedFd; 3]>::try_from(descriptors) {
        Ok([stdin, stdout, stderr]) => Ok(Stdio { stdin, stdout, stderr }),
        Err(none) if none.is_empty() => Ok(Stdio { stdin: null()?, stdout: null()?, stderr: null()? }),
        Err(some) => Err(Failure::new(
            FailureKind::Config,
            format!("exec takes 3 descriptors or none, not {}", some.len()),
        )),
    }
}
