//! The small first process of a container that asks for one (Docker's `--init`). It starts the command,
//! forwards every signal to it, reaps orphaned processes, and exits with the command's exit code. An ordinary
//! program that runs as process 1 does none of this.
#![expect(unsafe_code, reason = "fork, and signals that no crate has a name for")]

use std::process::ExitCode;

use nix::sys::signal::SigSet;
use nix::sys::wait::{WaitPidFlag, WaitStatus, waitpid};
use nix::unistd::{ForkResult, Pid, fork, setpgid};

use crate::runtime::{FIRST_PROCESS_ARGUMENT, execute, reset_signals};

/// Runs the command and exits as it does. The process must have a single thread.
pub fn first_process_main(command: &[String]) -> ExitCode {
    let all = SigSet::all();
    // Blocked signals stay pending until they are fetched. The call cannot fail: the mask is valid.
    let _ = all.thread_set_mask();
    // SAFETY: there is one thread, so the child may do anything.
    match unsafe { fork() } {
        Ok(ForkResult::Parent { child }) => ExitCode::from(attend(child)),
        Ok(ForkResult::Child) => begin(command),
        Err(error) => say(&format!("starting a process: {error}"), 125),
    }
}

/// In the child: runs the command in its own process group, and gives that group the terminal if there is
/// one.
fn begin(command: &[String]) -> ExitCode {
    let _ = setpgid(Pid::from_raw(0), Pid::from_raw(0));
    let stdin = std::io::stdin();
    if rustix::termios::isatty(&stdin) {
        // SIGTTOU is still blocked, so this does not stop the process.
        let _ = rustix::termios::tcsetpgrp(&stdin, rustix::process::getpgrp());
    }
    // Rust's runtime ignores SIGPIPE, and the command would inherit that.
    reset_signals();
    let failure = execute(command);
    say(&failure.message, u8::try_from(failure.kind.exit_code()).unwrap_or(125))
}

/// Forwards signals until the command has ended; returns its exit code.
fn attend(child: Pid) -> u8 {
    loop {
        match next_signal() {
            libc::SIGCHLD => {
                if let Some(code) = reap(child) {
                    return code;
                }
            }
            // These concern only this process's own use of the terminal.
            libc::SIGTTIN | libc::SIGTTOU => {}
            // SAFETY: the call takes only numbers, and the child is not reaped yet, so no other process can
            // have its number.
            signal if signal > 0 => drop(unsafe { libc::kill(child.as_raw(), signal) }),
            _ => {}
        }
    }
}

fn next_signal() -> i32 {
    // SAFETY: a full signal set is valid, and a null pointer means that no details are wanted.
    unsafe {
        let mut all: libc::sigset_t = std::mem::zeroed();
        libc::sigfillset(&raw mut all);
        libc::sigwaitinfo(&raw const all, std::ptr::null_mut())
    }
}

/// Reaps all ended processes; returns the exit code if the command is among them.
fn reap(child: Pid) -> Option<u8> {
    let mut code = None;
    loop {
        let (pid, ended) = match waitpid(None, Some(WaitPidFlag::WNOHANG)) {
            Ok(WaitStatus::Exited(pid, code)) => (pid, code),
            Ok(WaitStatus::Signaled(pid, signal, _)) => (pid, 128 + signal as i32),
            Ok(WaitStatus::StillAlive) | Err(_) => return code,
            Ok(_) => continue,
        };
        if pid == child {
            code = Some(u8::try_from(ended).unwrap_or(u8::MAX));
        }
    }
}

fn say(message: &str, code: u8) -> ExitCode {
    use std::io::Write;
    let _ = writeln!(std::io::stderr(), "{FIRST_PROCESS_ARGUMENT}: {message}");
    ExitCode::from(code)
}
