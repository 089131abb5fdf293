//! The keeper process: its state and its event loop.

use std::collections::{BTreeMap, VecDeque};
use std::fs::{self, File};
use std::io::Write;
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixListener;
use std::time::{Duration, Instant};

use nix::sys::epoll::EpollFlags;
use nix::sys::signal::{SigSet, Signal};
use nix::sys::signalfd::{SfdFlags, SignalFd};

use super::alarm::Alarm;
use super::connection::Connection;
use super::container::Container;
use super::execs::Exec;
use super::freezes::Freeze;
use super::lease::Lease;
use super::sources::{Source, Sources};
use super::{Options, rehearsal, seal, socket, upgrade};
use crate::cgroup::{self, own_group};
use crate::config::is_cgroup_path;
use crate::protocol::{Answer, ExecExit};
use crate::runtime::{ContainerHandle, LinuxRuntime, Runtime};
use crate::{Error, Result};

/// Interval in milliseconds at which the removal of busy control groups is retried.
const RETRY_MS: u16 = 5;
/// Interval in milliseconds at which a freeze looks whether all processes have stopped.
const FREEZING_MS: u16 = 1;
/// Time after which the removal of a control group fails.
const RETRY_FOR: Duration = Duration::from_secs(20);
/// How long the start waits for processes of a killed keeper to end.
const STALE_FOR: Duration = Duration::from_secs(5);

/// The keeper's whole state.
#[derive(Debug)]
pub(super) struct Keeper {
    pub(super) options: Options,
    pub(super) runtime: LinuxRuntime,
    pub(super) lock: File,
    pub(super) listener: UnixListener,
    pub(super) signals: SignalFd,
    pub(super) sources: Sources,
    pub(super) containers: BTreeMap<String, Container>,
    pub(super) execs: BTreeMap<u64, Exec>,
    /// Ended execs that nobody has waited for yet, newest last.
    pub(super) ended_execs: VecDeque<ExecExit>,
    pub(super) connections: BTreeMap<u64, Connection>,
    /// Connections that were answered and have more requests waiting.
    pub(super) ready: Vec<u64>,
    pub(super) held: BTreeMap<String, Vec<OwnedFd>>,
    pub(super) removals: Vec<Removal>,
    pub(super) freezes: BTreeMap<u64, Freeze>,
    pub(super) lease: Lease,
    alarm: Alarm,
    /// Set during a shutdown: the keeper ends when all containers are gone. Contains the connections that
    /// wait for it.
    pub(super) ending: Option<Vec<u64>>,
    pub(super) number: u64,
    pub(super) buffer: Vec<u8>,
}

/// Control groups that are being removed.
#[derive(Debug)]
pub(super) struct Removal {
    pub(super) id: String,
    pub(super) handle: ContainerHandle,
    pub(super) answers: Vec<(u64, Answer)>,
    pub(super) since: Instant,
}

/// Runs a keeper until it is told to stop. Blocks SIGCHLD, SIGTERM, SIGINT and SIGHUP in this process, which
/// must have no other thread. SIGTERM and SIGINT act as a forced Shutdown; SIGHUP reopens all logs.
///
/// # Errors
/// If another keeper uses the socket, or the socket, the signals or epoll cannot be set up.
pub fn run(options: Options) -> Result<()> {
    if rehearsal::answered()? {
        return Ok(());
    }
    if !upgrade::is_successor() {
        drop(socket::lock(&options.socket)?);
    }
    seal::run_sealed();
    let _ = rustix::thread::set_name(c"skep-keeper");
    let mut keeper = match upgrade::inherited()? {
        Some(saved) => upgrade::restore(options, saved)?,
        None => Keeper::start(options)?,
    };
    keeper.leave_service();
    keeper.serve_forever()?;
    let _ = fs::remove_file(&keeper.options.socket);
    for parent in &keeper.options.cgroup_parents {
        cgroup::remove_parents(keeper.runtime.hierarchies(), parent);
    }
    if let Some(path) = &keeper.options.pid_file {
        let _ = fs::remove_file(path);
    }
    // The lock file is kept. If it were removed, two keepers could each lock a different file with the same
    // name.
    Ok(())
}

impl Keeper {
    fn start(options: Options) -> Result<Self> {
        let lock = socket::lock(&options.socket)?;
        let runtime = LinuxRuntime::new().map_err(|e| Error::io("control groups", e))?;
        if let Some(parent) = options.cgroup_parents.iter().find(|parent| !is_cgroup_path(parent)) {
            // Otherwise the root of all control groups could be emptied.
            return Err(Error::Protocol(format!(
                "cgroup parent {parent:?} is not a relative path of plain names"
            )));
        }
        for parent in &options.cgroup_parents {
            let left = cgroup::remove_children(runtime.hierarchies(), parent, STALE_FOR);
            if let Some(path) = left.first() {
                let busy = std::io::Error::from(std::io::ErrorKind::ResourceBusy);
                return Err(Error::io(
                    format!("removing the abandoned control group {}", path.display()),
                    busy,
                ));
            }
        }
        let listener = socket::listen(&options.socket)?;
        Self::with(options, runtime, lock, listener)
    }

    /// Leaves the control group of the service that started the daemon; see [`own_group`].
    fn leave_service(&self) {
        let Some(parent) = self.options.cgroup_parents.first() else { return };
        if let Err(error) = own_group::enter(self.runtime.hierarchies(), parent) {
            let text = "the keeper stays in its service's control group: stopping the service may kill all containers";
            // Standard error may be closed.
            let _ = writeln!(std::io::stderr(), "{text}: {error}");
        }
    }

    /// A keeper without containers, on a socket that is already open.
    pub(super) fn with(
        options: Options,
        runtime: LinuxRuntime,
        lock: File,
        listener: UnixListener,
    ) -> Result<Self> {
        let mut mask = SigSet::empty();
        for signal in [Signal::SIGCHLD, Signal::SIGTERM, Signal::SIGINT, Signal::SIGHUP] {
            mask.add(signal);
        }
        mask.thread_block().map_err(|e| Error::io("blocking signals", e))?;
        let flags = SfdFlags::SFD_NONBLOCK | SfdFlags::SFD_CLOEXEC;
        let signals = SignalFd::with_flags(&mask, flags).map_err(|e| Error::io("signalfd", e))?;
        let mut sources = Sources::new().map_err(|e| Error::io("epoll", e))?;
        let input = EpollFlags::EPOLLIN;
        sources.add(&listener, input, Source::Listener).map_err(|e| Error::io("epoll", e))?;
        sources.add(&signals, input, Source::Signals).map_err(|e| Error::io("epoll", e))?;
        let alarm = Alarm::new().map_err(|e| Error::io("timerfd", e))?;
        sources.add(&alarm, input, Source::Alarm).map_err(|e| Error::io("epoll", e))?;
        if let Some(path) = &options.pid_file {
            let pid = format!("{}\n", std::process::id());
            fs::write(path, pid).map_err(|e| Error::io(format!("pid file {}", path.display()), e))?;
        }
        Ok(Self {
            options,
            runtime,
            lock,
            listener,
            signals,
            sources,
            containers: BTreeMap::new(),
            execs: BTreeMap::new(),
            ended_execs: VecDeque::new(),
            connections: BTreeMap::new(),
            ready: Vec::new(),
            held: BTreeMap::new(),
            removals: Vec::new(),
            freezes: BTreeMap::new(),
            lease: Lease::default(),
            alarm,
            ending: None,
            number: 1,
            buffer: vec![0; 64 * 1024],
        })
    }

    /// A number for a new connection or exec; never reused.
    pub(super) fn next_number(&mut self) -> u64 {
        self.number += 1;
        self.number
    }

    fn serve_forever(&mut self) -> Result<()> {
        loop {
            if self.ended() {
                return Ok(());
            }
            let deadline = self.freezes.values().map(|freeze| freeze.until).chain(self.lease.until).min();
            self.alarm.set(deadline).map_err(|e| Error::io("timerfd", e))?;
            let freezing = self.freezes.values().any(|freeze| freeze.waiting.is_some());
            let timeout = freezing.then_some(FREEZING_MS).or((!self.removals.is_empty()).then_some(RETRY_MS));
            let events = self.sources.wait(timeout).map_err(|e| Error::io("epoll", e))?;
            self.enforce_lease();
            self.advance_freezes();
            for (source, flags) in events {
                self.on_event(source, flags);
            }
            self.retry_removals();
            while let Some(number) = self.ready.pop() {
                self.serve(number);
            }
        }
    }

    fn on_event(&mut self, source: Source, flags: EpollFlags) {
        match source {
            Source::Listener => self.accept(),
            Source::Signals => self.on_signals(),
            // The loop looks at the deadlines in every round.
            Source::Alarm => {}
            Source::Connection(number) => self.on_connection(number, flags),
            Source::Report(id) => self.on_reports(&id),
            Source::ExecReport(exec) => self.on_exec_reports(exec),
            Source::Output(id, stream) => self.on_output(&id, stream),
            Source::Input(id) => self.on_input_room(&id),
        }
    }

    fn on_signals(&mut self) {
        while let Ok(Some(info)) = self.signals.read_signal() {
            match Signal::try_from(info.ssi_signo.cast_signed()) {
                Ok(Signal::SIGTERM | Signal::SIGINT) => self.begin_ending(None),
                Ok(Signal::SIGHUP) => {
                    self.containers.values_mut().for_each(|container| drop(container.log.reopen()));
                }
                _ => {}
            }
        }
        self.reap();
    }

    /// Starts the shutdown: kills and removes everything. The loop ends when nothing is left.
    pub(super) fn begin_ending(&mut self, waiting: Option<u64>) {
        self.ending.get_or_insert_default().extend(waiting);
        let ids: Vec<String> = self.containers.keys().cloned().collect();
        ids.iter().for_each(|id| self.delete(id));
    }

    fn ended(&mut self) -> bool {
        if self.ending.is_none() || !self.containers.is_empty() || !self.removals.is_empty() {
            return false;
        }
        // This takes a moment, so it comes first: a client that hears that the keeper has ended may start the
        // next one at once.
        if let Some(parent) = self.options.cgroup_parents.first() {
            own_group::leave(self.runtime.hierarchies(), parent);
        }
        for number in self.ending.take().unwrap_or_default() {
            self.answer(number, &Answer::Done, Vec::new());
        }
        true
    }

    /// Tries to remove the control groups that are still busy; keeps the rest for the next round.
    pub(super) fn retry_removals(&mut self) {
        let mut left = Vec::new();
        for removal in std::mem::take(&mut self.removals) {
            let outcome = self.runtime.delete(&removal.handle);
            let patient = removal.since.elapsed() < RETRY_FOR;
            match outcome {
                Err(error) if error.kind() == std::io::ErrorKind::ResourceBusy && patient => {
                    left.push(removal)
                }
                outcome => self.removed(removal, outcome),
            }
        }
        self.removals.extend(left);
    }
}
