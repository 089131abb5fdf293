//! Removes everything that a daemon has left on the host.

use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::{Pid, Uid};
use skep_node_base::config::directories::{Directories, remove};
use skep_node_base::config::options::DaemonOptions;
use skep_node_base::error::DaemonError;
use skep_node_base::state::node::Node;
use skep_runtime::{Env, telemetry};

use super::pidfile::PidFile;

/// How often a daemon that was asked to end is looked at, and how many times at most.
const LOOK: Duration = Duration::from_millis(50);
const LOOKS_MAX: u32 = 600;

/// Ends the daemon, all containers and the keeper, and removes networks, rules, mounts, control groups and files. With
/// `keep_data`, what the next daemon needs to bring all of it back stays.
///
/// # Errors
/// When something cannot be removed. Call it again to continue.
pub async fn purge(options: &DaemonOptions, keep_data: bool) -> Result<(), DaemonError> {
    if !Uid::effective().is_root() {
        return Err(DaemonError::NotRoot);
    }
    telemetry::start("warn", false).map_err(DaemonError::Option)?;
    if !options.data_root.exists() && !options.exec_root.exists() {
        return Ok(());
    }
    let pidfile = end_daemon(options).await?;
    let directories = Directories::open(&options.data_root, &options.exec_root)?;
    if let Err(error) = skep_proxy::Proxy::suspend_in(&directories.proxy()).await {
        tracing::warn!(%error, "cannot stop the proxy");
    }
    if let Err(error) = end_containers(options, directories.clone()).await {
        if keep_data {
            return Err(error);
        }
        // Damaged data must not prevent its removal.
        tracing::warn!(%error, "not everything could be ended");
    }
    drop(pidfile);
    remove(&directories.exec_root)?;
    if keep_data { Ok(()) } else { directories.remove_data() }
}

/// Asks a running daemon to end, and takes its place.
async fn end_daemon(options: &DaemonOptions) -> Result<PidFile, DaemonError> {
    let env = Env::real();
    let mut asked = None;
    for _ in 0..LOOKS_MAX {
        match PidFile::take(&options.pidfile) {
            Err(DaemonError::Running { pid, .. }) => {
                // Each one is asked once: a service manager may have started another.
                if let Ok(number) = pid.parse()
                    && asked != Some(number)
                {
                    // After SIGTERM, the swarm would wait for containers that are about to end.
                    let _ = kill(Pid::from_raw(number), Signal::SIGINT);
                    asked = Some(number);
                }
                env.sleep(LOOK).await;
            }
            taken => return taken,
        }
    }
    PidFile::take(&options.pidfile)
}

async fn end_containers(options: &DaemonOptions, directories: Directories) -> Result<(), DaemonError> {
    let (api_listeners, _none) = tokio::sync::mpsc::channel(1);
    let node = Node::open(options, directories, api_listeners, tokio::sync::mpsc::channel(1).0)?;
    let engine = node.engine.take().await?;
    Ok(engine.end_all().await?)
}
