//! Starts a process that runs as `nobody`, and gets all that it needs through a socket.

use std::io::{self, Write};
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, ExitCode, Stdio};

use crate::{NOBODY, detach, drop_privileges};

/// Starts the running program, which may not be the installed one any more. With this argument, it must call [`run_helper`].
#[expect(clippy::disallowed_methods, reason = "it is our own binary")]
pub fn start_helper(argument: &str, directory: &Path, socket: UnixStream, log: Stdio) -> io::Result<()> {
    let mut command = Command::new("/proc/self/exe");
    // The directory is only for those who list processes. Variables may hold the daemon's secrets.
    command.arg0("skep").arg(argument).arg(directory).env_clear().current_dir("/");
    // The child forks and ends at once.
    command.stdin(OwnedFd::from(socket)).stdout(Stdio::null()).stderr(log).status().map(drop)
}

/// Detaches the process and gives `serve` the socket to the daemon. It must be called before any thread is started.
pub fn run_helper(argument: &str, serve: fn(UnixStream) -> io::Result<()>) -> ExitCode {
    let run = || {
        let daemon = UnixStream::from(io::stdin().as_fd().try_clone_to_owned()?);
        daemon.local_addr().map_err(|_| io::Error::other("only the daemon can start this command"))?;
        if !detach()? {
            return Ok(());
        }
        rustix::thread::set_name(c"skep")?;
        drop_privileges(NOBODY, NOBODY)?;
        serve(daemon)
    };
    match run() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            let _ = writeln!(io::stderr(), "skep {argument}: {error}");
            ExitCode::FAILURE
        }
    }
}
