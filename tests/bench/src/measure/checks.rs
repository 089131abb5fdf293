//! Measures the CPU time of a node whose services do nothing but answer their health checks.

use std::time::Duration;

use anyhow::Result;

use crate::arguments::Arguments;
use crate::daemon::Daemon;
use crate::patience::rest;
use crate::row::{Bound, Row};
use crate::sides::{DOCKER, Measured, Sides};
use crate::unit::Unit;
use crate::workload::{Service, until_no_container};

const SERVICES: u32 = 30;
const INTERVAL: Duration = Duration::from_secs(10);
/// A multiple of the interval, so that each service is checked equally often.
const WATCHED: Duration = Duration::from_secs(20);
/// Lets the work of the start end, and puts both ends of the measure between two checks.
const SETTLE: Duration = Duration::from_secs(3);

pub(crate) fn checks(sides: &Sides, arguments: &Arguments) -> Result<Row> {
    let rounds = arguments.long_rounds();
    let mut measured = Measured::default();
    for round in 1..=rounds {
        sides.round(&format!("checks {round}/{rounds}"), Unit::Milliseconds, &mut measured, |daemon| {
            cpu_per_second(daemon, arguments.size(SERVICES))
        })?;
    }
    Ok(Row {
        name: "checks",
        title: "CPU time per second, 30 idle services",
        unit: Unit::Milliseconds,
        measured,
        bounds: &[Bound::Part(DOCKER, 1.0, 10.0)],
        method: "cpuacct of the daemon, all that it starts, and its containers, over 20 s; each service runs `true` as its \
                 health check every 10 s",
    })
}

fn cpu_per_second(daemon: &Daemon, count: u32) -> Result<f64> {
    let mut services = Vec::new();
    for number in 0..count {
        services.push(Service::create_checked(daemon.api(), &format!("checked{number}"), INTERVAL)?);
    }
    let mut container = 0;
    for service in &services {
        container = service.wait_for_task()?;
    }
    rest(SETTLE)?;
    let before = daemon.cpu_used(container)?;
    rest(WATCHED)?;
    let used = daemon.cpu_used(container)?.saturating_sub(before);
    for service in &services {
        service.delete()?;
    }
    until_no_container(daemon.api())?;
    Ok(used.as_secs_f64() / WATCHED.as_secs_f64())
}
