//! Waits until conditions become true, and commands end.

use std::process::{Command, Output, Stdio};
use std::sync::mpsc;
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

/// A long timeout, because the machine may be busy. Only a failing test waits this long.
const PATIENCE: Duration = Duration::from_secs(60);
/// A command that takes longer counts as hanging. Builds take the longest.
const COMMAND_LONGEST: Duration = Duration::from_secs(300);
/// Most probes start a program. Repeated without a growing pause, they would take the CPU from what they wait for.
const PAUSE_FIRST: Duration = Duration::from_millis(30);
const PAUSE_LONGEST: Duration = Duration::from_millis(400);

/// Waits until `probe` returns a value.
///
/// # Panics
/// If it does not within a minute.
pub fn until<T>(what: &str, mut probe: impl FnMut() -> Option<T>) -> T {
    let end = Instant::now() + PATIENCE;
    loop {
        if let Some(found) = probe() {
            return found;
        }
        assert!(Instant::now() < end, "timed out waiting until {what}");
        pause(end);
    }
}

/// Waits until `probe` succeeds.
///
/// # Panics
/// If it still fails after a minute, with its last error.
pub fn eventually(mut probe: impl FnMut() -> Result<(), String>) {
    let end = Instant::now() + PATIENCE;
    while let Err(wrong) = probe() {
        assert!(Instant::now() < end, "still wrong after a minute: {wrong}");
        pause(end);
    }
}

/// Sleeps for a quarter of the time that has been waited so far.
fn pause(end: Instant) {
    let waited = PATIENCE.saturating_sub(end.saturating_duration_since(Instant::now()));
    std::thread::sleep((waited / 4).clamp(PAUSE_FIRST, PAUSE_LONGEST));
}

/// Runs a command. If it hangs, the test fails and names it, instead of holding up all others.
pub(crate) fn output_in_time(command: &mut Command) -> Output {
    let child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("the command starts");
    let pid = Pid::from_raw(child.id().cast_signed());
    let (ended, end) = mpsc::channel();
    std::thread::spawn(move || ended.send(child.wait_with_output()));
    let output = end.recv_timeout(COMMAND_LONGEST).map_err(|_| {
        let killed = kill(pid, Signal::SIGKILL);
        format!("{command:?}, killed: {killed:?}, {:?}", end.recv_timeout(PATIENCE))
    });
    output.expect("the command ends").expect("its output can be read")
}
