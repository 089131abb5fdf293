//! Finds and runs the programs of other firewalls.

use std::io::Write;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use crate::{NetworkError, Result};

/// Searched after `PATH`, which often lacks them under cron and sudo.
const SYSTEM_DIRECTORIES: [&str; 4] = ["/usr/sbin", "/sbin", "/usr/bin", "/bin"];

/// An installed program.
#[derive(Clone, Debug)]
pub(super) struct Program(PathBuf);

impl Program {
    /// Fails if it is not installed.
    pub(super) fn find(name: &str) -> Result<Self> {
        let path = std::env::var_os("PATH").unwrap_or_default();
        let directories = std::env::split_paths(&path).filter(|directory| directory.is_absolute());
        let mut files =
            directories.chain(SYSTEM_DIRECTORIES.map(PathBuf::from)).map(|place| place.join(name));
        let missing = || NetworkError::Program { program: name.into(), reason: "it is not installed".into() };
        files.find(|file| file.is_file()).map(Self).ok_or_else(missing)
    }

    /// Runs it in the calling thread's network namespace, and returns its output.
    pub(super) fn run(&self, arguments: &[&str], input: &str) -> Result<String> {
        let failure = |reason| NetworkError::Program { program: self.0.display().to_string(), reason };
        let mut command = Command::new(&self.0);
        // Tools of systemd report to the service manager in the daemon's name if they find its socket.
        command.args(arguments).env("LC_ALL", "C").env_remove("NOTIFY_SOCKET");
        let spawned = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn();
        let mut child = spawned.map_err(|error| failure(error.to_string()))?;
        if let Some(mut pipe) = child.stdin.take() {
            // If the program has ended early, its own message says why.
            let _ = pipe.write_all(input.as_bytes());
        }
        let output = child.wait_with_output().map_err(|error| failure(error.to_string()))?;
        if output.status.success() {
            return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
        }
        let message =
            String::from_utf8_lossy(&output.stderr).split_whitespace().collect::<Vec<_>>().join(" ");
        Err(failure(if message.is_empty() { output.status.to_string() } else { message }))
    }
}
