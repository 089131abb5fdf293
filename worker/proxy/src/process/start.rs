//! The beginning of the proxy process.

use std::fs::File;
use std::io::{self, Write};
use std::net::TcpListener;
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::net::{UnixListener, UnixStream};
use std::process::ExitCode;
use std::sync::Arc;

use super::orders::Orders;
use super::thread::{self, Message};
use super::{ProcessState, system};
use crate::control::{Reply, Start, channel};
use crate::limits;
use crate::routing::Compiler;

/// The body of the proxy process, which [`crate::Proxy::open`] starts. It takes no arguments: all comes
/// through the standard input. It must be called before any thread is started.
pub fn run() -> ExitCode {
    match serve() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            let _ = writeln!(io::stderr(), "skep proxy: {error}");
            ExitCode::FAILURE
        }
    }
}

fn serve() -> io::Result<()> {
    let daemon = UnixStream::from(io::stdin().as_fd().try_clone_to_owned()?);
    daemon.local_addr().map_err(|_| io::Error::other("only the daemon can start this command"))?;
    if !skep_process::detach()? {
        return Ok(());
    }
    let prepared = channel::receive(&daemon).and_then(|(start, files)| prepare(start, files));
    let reply = prepared.as_ref().map_or_else(|error| Reply::Refused(error.to_string()), |_| Reply::Done);
    // The process may have accepted connections, so it goes on even if the daemon has died.
    let _ = channel::send(&daemon, &reply, &[]);
    drop(daemon);
    let (orders, control) = prepared?;
    orders.follow(&control);
    Ok(())
}

fn prepare(start: Start, mut files: Vec<OwnedFd>) -> io::Result<(Orders, UnixListener)> {
    let Start { identity, table } = start;
    let bodies = files.split_off(files.len().min(5)).pop();
    let [http, https, control, log, earlier_log] =
        files.try_into().map_err(|_| io::Error::other("the daemon sent too few files"))?;
    let listeners = [http, https].map(TcpListener::from);
    let owner = rustix::process::geteuid();
    let cpus = std::thread::available_parallelism().map_or(1, usize::from);
    let count = identity.threads.unwrap_or(cpus.min(limits::THREADS)).max(1);
    system::tune_allocator();
    // The rest of the files is for connections to tasks.
    let room = limits::CONNECTIONS.min((system::raise_open_files() / 4 * 3) as usize);
    let (user, group) = (identity.user, identity.group);
    skep_process::drop_privileges(user, group)
        .map_err(|error| io::Error::other(format!("changing to user {user} and group {group}: {error}")))?;

    let shared = Arc::new(ProcessState::new(listeners[1].local_addr()?.port(), room, bodies));
    let (writer, logs) = (Arc::clone(&shared), [log, earlier_log].map(File::from));
    std::thread::Builder::new().name("access-log".into()).spawn(move || writer.access_log.write_to(&logs))?;
    let mut compiler = Compiler::default();
    let routing = Arc::new(compiler.compile(&table).0);
    let threads = (0..count).map(|_| thread::start(&shared, &routing)).collect::<io::Result<Vec<_>>>()?;
    let accept = Message::Accept([listeners[0].try_clone()?, listeners[1].try_clone()?], threads.clone());
    threads[0].send(accept);
    let listeners = Some(listeners);
    Ok((
        Orders { identity, owner, shared, compiler, threads, listeners, watchers: Vec::new() },
        control.into(),
    ))
}
