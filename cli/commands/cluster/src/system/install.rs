//! `skep system install`. It runs the script of `skep node add`, so that both leave the same installation.

use std::os::unix::process::CommandExt;
use std::process::Command;

use clap::Args;
use skep_client::{Client, Failure};
use skep_terminal::output;

use super::locked::warn_if_locked;
use crate::daemon::{Daemon, has_usual_directories};
use crate::hosts::scripts;

/// Make this host's daemon a systemd service that starts at boot; containers keep running.
#[derive(Debug, Args)]
pub struct Install {}

impl Install {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        if !rustix::process::geteuid().is_root() {
            return Err(Failure::Invalid(
                "Installing the service needs root rights: run this with sudo".into(),
            ));
        }
        if !has_usual_directories() {
            return Err(Failure::Invalid(
                "The service would not have SKEP_DATA_ROOT or SKEP_EXEC_ROOT: unset them, and use /etc/skep/daemon.json".into(),
            ));
        }
        let failed = |error| Failure::operation("cannot install the service", error);
        let mut shell = Command::new("sh");
        shell.args(["-c", scripts::INSTALL]).env("text", scripts::UNIT);
        // This also checks the configuration file, before a running daemon is stopped.
        shell.env("pidfile", Daemon::usual()?.pidfile).env("known", std::env::current_exe().map_err(failed)?);
        // Ctrl-C must not end it between the old daemon and the new one.
        let ended = shell.process_group(0).output().map_err(failed)?;
        if !ended.status.success() {
            return Err(Failure::Invalid(String::from_utf8_lossy(&ended.stderr).trim().to_owned()));
        }
        warn_if_locked(client, "it does not take part in the swarm").await;
        output::line("The daemon runs as the service skep, and starts at boot. Its log: journalctl -u skep")
    }
}
