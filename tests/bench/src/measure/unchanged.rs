//! Measures `up` of a project that has not changed, on a distant server.

use std::fs;
use std::process::Command;

use anyhow::Result;

use crate::arguments::Arguments;
use crate::command::{output, timed};
use crate::daemon::Daemon;
use crate::distant_server::DistantServer;
use crate::image;
use crate::row::{Bound, Row};
use crate::sides::{DOCKER, Measured, Sides};
use crate::unit::Unit;
use crate::workload::until_no_container;

const SERVICES: u32 = 20;

pub(crate) fn unchanged(sides: &Sides, arguments: &Arguments) -> Result<[Row; 2]> {
    let project = tempfile::Builder::new().prefix("skep-bench-project-").tempdir()?;
    let mut file = "name: unchanged\nservices:\n".to_owned();
    for number in 0..arguments.size(SERVICES) {
        file +=
            &format!("  s{number}: {{image: \"{}\", stop_signal: SIGKILL, restart: always}}\n", image::NAME);
    }
    fs::write(project.path().join("compose.yml"), file)?;
    let command = |daemon: &Daemon, words: &[&str]| {
        let mut command = compose_client(daemon);
        command.current_dir(&project).args(words);
        command
    };
    for daemon in sides.daemons() {
        output(&mut command(daemon, &["up", "--wait"]))?;
    }
    let rounds = arguments.long_rounds();
    let (mut with_login, mut repeated) = (Measured::default(), Measured::default());
    for round in 1..=rounds {
        sides.round(&format!("unchanged {round}/{rounds}"), Unit::Seconds, &mut with_login, |daemon| {
            // A new one, so that no side finds a connection of the last round.
            let server = DistantServer::start(daemon)?;
            let up = || timed(server.redirect(&mut command(daemon, &["up", "--detach"])));
            let first = up()?;
            repeated.take(&format!("unchanged {round}/{rounds}, again"), daemon.name(), Unit::Seconds, up)?;
            Ok(first)
        })?;
    }
    for daemon in sides.daemons() {
        output(&mut command(daemon, &["down"]))?;
        until_no_container(daemon.api())?;
    }
    let first = Row {
        name: "unchanged",
        title: "`up` of 20 unchanged services over ssh",
        unit: Unit::Seconds,
        measured: with_login,
        bounds: &[Bound::Part(DOCKER, 4.0, 5.0)],
        method: "`up --detach` of Skep and of Docker Compose, with round trips of 100 ms and the login included",
    };
    let second = Row {
        name: "unchanged",
        title: "the same command again",
        unit: Unit::Seconds,
        measured: repeated,
        bounds: &[Bound::Part(DOCKER, 1.0, 3.0)],
        method: "right after the first. Skep's login is still open, and Compose logs in anew",
    };
    Ok([first, second])
}

fn compose_client(daemon: &Daemon) -> Command {
    if daemon.name() != DOCKER {
        return daemon.client();
    }
    let mut compose =
        Command::new(skep_harness::workspace().join("target/current-clients/bin/docker-compose"));
    compose.env("DOCKER_HOST", format!("unix://{}", daemon.socket().display()));
    compose
}
