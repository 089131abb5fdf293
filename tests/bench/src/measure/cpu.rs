//! Measures the CPU time of starting a container.

use std::time::Duration;

use anyhow::Result;

use crate::arguments::Arguments;
use crate::daemon::Daemon;
use crate::patience::rest;
use crate::row::{Bound, Row};
use crate::sides::{DOCKER, Measured, Sides};
use crate::unit::Unit;
use crate::workload::Service;

/// Number of containers that are added to the first one.
const ADDED: u32 = 30;
/// How long work continues after all containers are reported as running.
const SETTLE: Duration = Duration::from_secs(1);

/// The CPU time that all processes together use to start one container.
pub(crate) fn cpu(sides: &Sides, arguments: &Arguments) -> Result<Row> {
    let (rounds, added) = (arguments.long_rounds(), arguments.size(ADDED));
    let mut measured = Measured::default();
    for round in 1..=rounds {
        sides.round(&format!("cpu {round}/{rounds}"), Unit::Milliseconds, &mut measured, |daemon| {
            once(daemon, added)
        })?;
    }
    Ok(Row {
        name: "cpu",
        title: "CPU time per container start",
        unit: Unit::Milliseconds,
        measured,
        bounds: &[Bound::Part(DOCKER, 40.0, 323.0)],
        method: "cpuacct of the daemon, all that it starts, and its containers, while a service grows from 1 to 31 \
                 replicas and for one second more, divided by 30",
    })
}

fn once(daemon: &Daemon, added: u32) -> Result<f64> {
    let mut service = Service::create(daemon.api(), "cpu", 1)?;
    let container = service.wait_for_task()?;
    rest(SETTLE)?;
    let before = daemon.cpu_used(container)?;
    service.scale(1 + added)?;
    service.wait_for_count(1 + added)?;
    rest(SETTLE)?;
    let used = daemon.cpu_used(container)?.saturating_sub(before);
    service.remove()?;
    rest(SETTLE)?;
    Ok(used.as_secs_f64() / f64::from(added))
}
