//! Measures `run --rm` of `true` on the command line, from the start of the client to its end.

use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};

use crate::arguments::Arguments;
use crate::command::timed;
use crate::crun::Crun;
use crate::daemon::Daemon;
use crate::image;
use crate::podman::Podman;
use crate::row::{Bound, Row};
use crate::sides::{CRUN, DOCKER, Measured, PODMAN, Sides};
use crate::unit::Unit;

/// Containers that are started at once.
const AT_ONCE: u32 = 100;

/// One container after the other, also with Podman and a bare `crun run`; then a hundred at once.
pub(crate) fn run(sides: &Sides, arguments: &Arguments) -> Result<(Row, Vec<String>)> {
    let (rounds, unit, mut measured) = (arguments.rounds, Unit::Milliseconds, Measured::default());
    let podman = arguments.peers.podman.as_deref().map(Podman::new).transpose()?;
    let crun = arguments.peers.crun.as_deref().map(Crun::new).transpose()?;
    // Round 0 does not count: it starts with cold caches, and makes networks.
    for round in 0..=rounds {
        let about = format!("run {round}/{rounds}");
        let into = if round == 0 { &mut Measured::default() } else { &mut measured };
        sides.round(&about, unit, into, |daemon| timed(&mut command(daemon)))?;
        podman.iter().try_for_each(|podman| into.take(&about, PODMAN, unit, || podman.run()))?;
        crun.iter().try_for_each(|crun| into.take(&about, CRUN, unit, || crun.run()))?;
    }
    let (count, mut notes) = (arguments.size(AT_ONCE), Vec::new());
    for daemon in sides.daemons() {
        let rate = f64::from(count) / together(daemon, count)?.as_secs_f64();
        notes.push(format!(
            "run: {} starts and ends {rate:.0} containers a second, {count} at once",
            daemon.name()
        ));
    }
    let row = Row {
        name: "run",
        title: "`run --rm` of `true`, client included",
        unit,
        measured,
        bounds: &[Bound::Part(DOCKER, 1.0, 20.0), Bound::Part(CRUN, 7.0, 10.0)],
        method: "from the start of the command line's program until it has ended; crun has no image and no network",
    };
    Ok((row, notes))
}

fn command(daemon: &Daemon) -> Command {
    let mut command = daemon.client();
    command.args(["run", "--rm", image::NAME, "true"]).stdin(Stdio::null()).stdout(Stdio::null());
    command
}

fn together(daemon: &Daemon, count: u32) -> Result<Duration> {
    let started = Instant::now();
    let running = (0..count).map(|_| command(daemon).spawn()).collect::<std::io::Result<Vec<_>>>()?;
    for mut one in running {
        ensure!(one.wait()?.success(), "one of the containers did not run");
    }
    Ok(started.elapsed())
}
