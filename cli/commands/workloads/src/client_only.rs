//! Refuses what needs the daemon's code, in a program that was built without it.

use std::time::Duration;

use skep_client::{Client, Failure};
use skep_terminal::needs_daemon;

use super::stack::{Deployment, Project};

pub(super) async fn start_daemon(client: &Client, _: &[String]) -> Result<u32, Failure> {
    Err(Failure::Invalid(format!(
        "No daemon is running at {}, and this program is only the client: name a daemon with --host, --context or SKEP_TOKEN",
        client.host()
    )))
}

pub(crate) async fn move_in(_: &Client, _: &str, _: Deployment, _: bool) -> Result<(), Failure> {
    Err(needs_daemon("--from-docker"))
}

pub(crate) async fn move_back(_: &Client, _: &str, _: &Project, _: Duration, _: bool) -> Result<(), Failure> {
    Err(needs_daemon("--to-docker"))
}
