//! Replaces the keeper's binary while containers run. The state is passed in a memory file, descriptors stay
//! open across execve, and the containers remain children of the process.
#![expect(unsafe_code, reason = "descriptors arrive as numbers")]

use std::ffi::CString;
use std::fs::File;
use std::io::{Read, Seek, Write};
use std::os::fd::{AsFd, AsRawFd, FromRawFd, OwnedFd, RawFd};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::net::UnixStream;
use std::path::Path;

use nix::sys::epoll::EpollFlags;
use rustix::io::FdFlags;
use serde::{Deserialize, Serialize};

use super::connection::{Connection, Mode};
use super::container::{Container, Input, Output};
use super::execs;
use super::lease::Lease;
use super::server::Keeper;
use super::sources::Source;
use super::{Options, migration, rehearsal, seal};
use crate::config::LogConfig;
use crate::error::StepContext;
use crate::log::{LogWriter, Splitter, Stream};
use crate::protocol::{Answer, ExecExit, Record};
use crate::runtime::{Channel, ContainerHandle, LinuxRuntime};
use crate::{Error, Failure, FailureKind, Result};

/// Environment variable with the number of the memory file.
const VARIABLE: &str = "SKEP_KEEPER_STATE";

/// The state that is passed to the new binary. Other versions read this format, so what is new follows it: see
/// [`write`]. If a field must change, use a new name for the variable.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct UpgradeState {
    lock: RawFd,
    listener: RawFd,
    containers: Vec<SavedContainer>,
    execs: Vec<(u64, String, i32)>,
    ended_execs: Vec<ExecExit>,
    held: Vec<(String, Vec<RawFd>)>,
    number: u64,
    open_files: Option<(u64, u64)>,
    /// The connection that requested the upgrade; the new binary answers it.
    asker: RawFd,
    #[serde(skip)]
    lease: Lease,
}

#[derive(Debug, Serialize, Deserialize)]
struct SavedContainer {
    record: Record,
    #[serde(rename = "place")]
    handle: ContainerHandle,
    log: LogConfig,
    pidfd: Option<RawFd>,
    channel: Option<RawFd>,
    stdout: Option<(RawFd, Vec<u8>)>,
    stderr: Option<(RawFd, Vec<u8>)>,
    input: Option<RawFd>,
    terminal: Option<RawFd>,
}

/// Replaces this process by `binary`. Returns only if that fails; nothing has changed then, except that freezes may
/// have ended.
pub(super) fn upgrade(keeper: &mut Keeper, number: u64, binary: &Path) -> std::result::Result<(), Failure> {
    let busy = keeper
        .containers
        .values()
        .any(|c| c.waiting.is_some() || c.deleting || c.starting && c.channel.is_some())
        || !keeper.removals.is_empty()
        || keeper.ending.is_some();
    if busy {
        return Err(Failure::state("a container is being started or removed; try again"));
    }
    // The new binary may not know freezes, and whoever made them loses the connection.
    keeper.thaw_all();
    if keeper.execs.values().any(|exec| exec.pid.is_none()) {
        return Err(Failure::state("a command is being started; try again"));
    }
    let system = FailureKind::System;
    let mut kept = Vec::new();
    let asker = keeper.connections.get(&number).map(|c| c.stream.as_raw_fd()).unwrap_or(-1);
    let saved = save(keeper, asker, &mut kept);
    let state = write(&saved).map_err(|e| Failure::new(system, e.to_string()))?;
    let memory = rustix::fs::memfd_create("skep-keeper", rustix::fs::MemfdFlags::CLOEXEC);
    let mut memory = File::from(memory.step(system, || "memory file")?);
    memory.write_all(&state).and_then(|()| memory.rewind()).step(system, || "memory file")?;
    rehearsal::rehearse(binary, &mut memory)?;
    kept.extend([asker, memory.as_raw_fd()]);
    set_close_on_exec(&kept, false);
    let error = execute(binary, memory.as_raw_fd());
    set_close_on_exec(&kept, true);
    Err(error).step(system, || format!("running {}", binary.display()))
}

fn save(keeper: &Keeper, asker: RawFd, kept: &mut Vec<RawFd>) -> UpgradeState {
    let mut keep = |fd: &dyn AsRawFd| {
        kept.push(fd.as_raw_fd());
        fd.as_raw_fd()
    };
    let containers = keeper.containers.values().map(|c| SavedContainer {
        record: c.record(),
        handle: c.handle.clone(),
        log: c.log.config().clone(),
        pidfd: c.pidfd.as_ref().map(|fd| keep(fd)),
        channel: c.channel.as_ref().map(|(channel, _)| keep(&channel.as_fd())),
        stdout: c.stdout.as_ref().map(|o| (keep(&o.fd), o.splitter.pending().to_vec())),
        stderr: c.stderr.as_ref().map(|o| (keep(&o.fd), o.splitter.pending().to_vec())),
        input: c.input.as_ref().map(|input| keep(&input.fd)),
        terminal: c.terminal.as_ref().map(|fd| keep(fd)),
    });
    UpgradeState {
        containers: containers.collect(),
        execs: keeper.execs.iter().filter_map(|(n, e)| Some((*n, e.id.clone(), e.pid?))).collect(),
        ended_execs: keeper.ended_execs.iter().cloned().collect(),
        held: keeper
            .held
            .iter()
            .map(|(n, fds)| (n.clone(), fds.iter().map(|fd| keep(fd)).collect()))
            .collect(),
        lock: keep(&keeper.lock),
        listener: keep(&keeper.listener),
        number: keeper.number,
        open_files: keeper.runtime.open_files(),
        asker,
        lease: keeper.lease.clone(),
    }
}

fn set_close_on_exec(numbers: &[RawFd], close: bool) {
    for number in numbers.iter().filter(|number| **number >= 0) {
        // SAFETY: the numbers come from descriptors that the keeper still holds.
        let fd = unsafe { std::os::fd::BorrowedFd::borrow_raw(*number) };
        let _ = rustix::io::fcntl_setfd(fd, if close { FdFlags::CLOEXEC } else { FdFlags::empty() });
    }
}

/// Calls execve with this process's own arguments; returns only on failure.
fn execute(binary: &Path, memory: RawFd) -> std::io::Error {
    let texts = |items: Vec<Vec<u8>>| -> Vec<CString> {
        items.into_iter().filter_map(|i| CString::new(i).ok()).collect()
    };
    let args = texts(std::env::args_os().map(|arg| arg.as_bytes().to_vec()).collect());
    let mut env: Vec<Vec<u8>> = std::env::vars_os()
        .filter(|(name, _)| name != VARIABLE && name != seal::VARIABLE)
        .map(|(name, value)| [name.as_bytes(), b"=", value.as_bytes()].concat())
        .collect();
    env.push(format!("{VARIABLE}={memory}").into_bytes());
    let Ok(path) = CString::new(binary.as_os_str().as_bytes()) else {
        return std::io::ErrorKind::InvalidInput.into();
    };
    match nix::unistd::execve(&path, &args, &texts(env)) {
        Ok(never) => match never {},
        Err(errno) => errno.into(),
    }
}

/// Whether this process took over from an earlier keeper binary.
pub(super) fn is_successor() -> bool {
    std::env::var_os(VARIABLE).is_some()
}

/// The state left by the previous binary, if there was one.
pub(super) fn inherited() -> Result<Option<UpgradeState>> {
    let Some(number) = std::env::var(VARIABLE).ok().and_then(|text| text.parse::<RawFd>().ok()) else {
        return Ok(None);
    };
    let mut state = Vec::new();
    File::from(adopt(number))
        .read_to_end(&mut state)
        .map_err(|e| Error::io("reading the previous keeper's state", e))?;
    read(&state).map(Some)
}

/// Encodes the state, followed by each container's AppArmor profile and by the lease. A reader ignores what
/// follows the parts that it knows.
fn write(saved: &UpgradeState) -> postcard::Result<Vec<u8>> {
    let profiles: Vec<_> = saved.containers.iter().map(|container| &container.handle.apparmor).collect();
    postcard::to_stdvec(&(saved, profiles, &saved.lease))
}

/// Reads the state of another binary.
pub(super) fn read(state: &[u8]) -> Result<UpgradeState> {
    let unreadable = |e| Error::Protocol(format!("the previous keeper's state cannot be read: {e}"));
    let (mut saved, rest): (UpgradeState, _) = postcard::take_from_bytes(state).map_err(unreadable)?;
    let (profiles, lease) = migration::profiles_and_lease(rest).map_err(unreadable)?;
    for (container, profile) in saved.containers.iter_mut().zip(profiles) {
        container.handle.apparmor = profile;
    }
    saved.lease = lease;
    Ok(saved)
}

fn adopt(number: RawFd) -> OwnedFd {
    set_close_on_exec(&[number], true);
    // SAFETY: the previous binary left this descriptor open for this process only, and each number is adopted
    // once.
    unsafe { OwnedFd::from_raw_fd(number) }
}

/// Continues with the state of the previous binary.
pub(super) fn restore(options: Options, saved: UpgradeState) -> Result<Keeper> {
    let failed = |e| Error::io("taking over from the previous keeper", e);
    let mut runtime = LinuxRuntime::new().map_err(failed)?;
    runtime.set_open_files(saved.open_files);
    let mut keeper = Keeper::with(options, runtime, adopt(saved.lock).into(), adopt(saved.listener).into())?;
    keeper.number = saved.number;
    keeper.lease = saved.lease;
    keeper.ended_execs = saved.ended_execs.into();
    keeper.held =
        saved.held.into_iter().map(|(name, fds)| (name, fds.into_iter().map(adopt).collect())).collect();
    keeper.execs = saved.execs.into_iter().map(|(n, id, pid)| (n, execs::inherited(id, pid))).collect();
    for container in saved.containers {
        restore_container(&mut keeper, container).map_err(failed)?;
    }
    if saved.asker >= 0 {
        let stream = UnixStream::from(adopt(saved.asker));
        let number = keeper.next_number();
        let input = EpollFlags::EPOLLIN;
        let token = keeper.sources.add(&stream, input, Source::Connection(number)).map_err(failed)?;
        let mut connection = Connection::new(stream, token);
        connection.mode = Mode::Requests;
        keeper.connections.insert(number, connection);
        keeper.answer(number, &Answer::Done, Vec::new());
    }
    // The signal for children that ended during the change may be lost, so look for them now.
    keeper.reap();
    Ok(keeper)
}

fn restore_container(keeper: &mut Keeper, saved: SavedContainer) -> std::io::Result<()> {
    let id = saved.record.id.clone();
    let log = LogWriter::open(saved.log)?;
    let mut container = Container::restored(saved.record, saved.handle, log);
    container.pidfd = saved.pidfd.map(adopt);
    container.terminal = saved.terminal.map(adopt);
    container.input =
        saved.input.map(|fd| Input { fd: adopt(fd), pending: Vec::new(), token: None, closing: false });
    if let Some(fd) = saved.channel {
        let fd = adopt(fd);
        let token = keeper.sources.add(&fd, EpollFlags::EPOLLIN, Source::Report(id.clone()))?;
        container.channel = Some((Channel::from_fd(fd), token));
    }
    let mut output = |stream, saved: Option<(RawFd, Vec<u8>)>| -> std::io::Result<Option<Output>> {
        let Some((fd, pending)) = saved else { return Ok(None) };
        let mut output = keeper.output(&id, stream, Some(adopt(fd)))?;
        if let Some(output) = &mut output {
            output.splitter = Splitter::with_pending(pending);
        }
        Ok(output)
    };
    container.stdout = output(Stream::Stdout, saved.stdout)?;
    container.stderr = output(Stream::Stderr, saved.stderr)?;
    keeper.containers.insert(id, container);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_state_of_a_keeper_without_leases_is_read() {
        let lease = Lease { until: Some(std::time::Duration::from_secs(7)), ..Lease::default() };
        let saved = UpgradeState {
            lock: 3,
            listener: 4,
            containers: Vec::new(),
            execs: Vec::new(),
            ended_execs: Vec::new(),
            held: Vec::new(),
            number: 9,
            open_files: None,
            asker: 5,
            lease,
        };
        let old = read(&postcard::to_stdvec(&(&saved, Vec::<Option<String>>::new())).unwrap()).unwrap();
        assert_eq!((old.number, old.lease.until), (9, None));
        assert_eq!(read(&postcard::to_stdvec(&saved).unwrap()).unwrap().number, 9, "nor profiles");
        assert_eq!(read(&write(&saved).unwrap()).unwrap().lease.until, saved.lease.until);
    }
}
