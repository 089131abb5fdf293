//! Starts a daemon from the command line.

use std::fs::{self, File};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use skep_client::{Client, Failure};
use skep_model::deadlines;

use super::command::{exec_root, has_usual_directories};

const POLL_PERIOD: Duration = Duration::from_millis(20);
/// Number of log lines to show if the daemon does not start.
const LOG_LINES_SHOWN: usize = 5;

/// Starts a daemon in the background, listening on the client's socket and offering these generic resources.
/// Returns its process id.
///
/// # Errors
/// If the daemon ends or does not answer in time: the end of its log.
pub async fn start_daemon(client: &Client, generic: &[String]) -> Result<u32, Failure> {
    if !rustix::process::geteuid().is_root() {
        return Err(Failure::Invalid(format!(
            "No daemon is running at {}, and starting one needs root rights: run this with sudo",
            client.host()
        )));
    }
    let is_usual = client.host() == skep_rest::DEFAULT_HOST && generic.is_empty() && has_usual_directories();
    if is_usual && Path::new("/run/systemd/system").exists() && systemctl(&["is-enabled", "skep"]).is_some() {
        return start_service();
    }
    let log = exec_root().join("daemon.log");
    let mut daemon = spawn(client, &log, generic)?;
    let deadline = Instant::now() + deadlines::DAEMON_STARTED;
    loop {
        if client.ping().await.is_ok() {
            return Ok(daemon.id());
        }
        let ended = daemon.try_wait().ok().flatten();
        if ended.is_some() || Instant::now() >= deadline {
            return Err(Failure::Invalid(format!("The daemon did not start:\n{}", end_of(&log))));
        }
        tokio::time::sleep(POLL_PERIOD).await;
    }
}

/// A daemon beside the service would lack its settings, and keep it from starting.
fn start_service() -> Result<u32, Failure> {
    let pid = systemctl(&["start", "skep"])
        .and_then(|_| systemctl(&["show", "--property", "MainPID", "--value", "skep"]));
    let not_started =
        || Failure::Invalid("The service skep did not start: see \"journalctl -u skep -e\"".into());
    pid.and_then(|pid| pid.trim().parse().ok()).ok_or_else(not_started)
}

/// Its output, if it succeeds.
fn systemctl(arguments: &[&str]) -> Option<String> {
    let ended = Command::new("systemctl").args(arguments).output().ok()?;
    ended.status.success().then(|| String::from_utf8_lossy(&ended.stdout).into_owned())
}

fn spawn(client: &Client, log: &Path, generic: &[String]) -> Result<Child, Failure> {
    let failed = |path: &Path| {
        let path = path.to_owned();
        move |error| Failure::file(&path, error)
    };
    if let Some(directory) = log.parent() {
        fs::create_dir_all(directory).map_err(failed(directory))?;
    }
    let log = File::create(log).map_err(failed(log))?;
    let binary = std::env::current_exe().map_err(failed(Path::new("/proc/self/exe")))?;
    let arguments = ["daemon", "--background", "--host", client.host()];
    let mut command = Command::new(&binary);
    // It finds its directories as we do: in the environment, or else in the configuration file.
    command.args(arguments).stdin(Stdio::null()).stdout(Stdio::null()).stderr(log).current_dir("/");
    for resource in generic {
        command.args(["--node-generic-resource", resource]);
    }
    command.spawn().map_err(failed(&binary))
}

fn end_of(log: &Path) -> String {
    let text = fs::read_to_string(log).unwrap_or_default();
    let lines: Vec<&str> = text.lines().collect();
    lines.get(lines.len().saturating_sub(LOG_LINES_SHOWN)..).unwrap_or_default().join("\n")
}
