//! Measures starting one task.

use std::time::{Duration, Instant};

use anyhow::Result;

use crate::daemon::Daemon;
use crate::nomad::Nomad;
use crate::patience::rest;
use crate::row::{Bound, Row};
use crate::sides::{DOCKER, Measured, NOMAD, Sides};
use crate::unit::Unit;
use crate::workload::Service;

/// Measures the time from the call that creates a service until its task is reported as running.
pub(crate) fn task(sides: &Sides, nomad: Option<&Nomad>, rounds: u32) -> Result<Row> {
    let (unit, mut measured) = (Unit::Milliseconds, Measured::default());
    // Round 0 does not count: it starts with cold caches, and with Docker it also creates networks.
    for round in 0..=rounds {
        let about = format!("task {round}/{rounds}");
        let into = if round == 0 { &mut Measured::default() } else { &mut measured };
        sides.round(&about, unit, into, once)?;
        nomad.iter().try_for_each(|nomad| into.take(&about, NOMAD, unit, || nomad.started(1)))?;
    }
    Ok(Row {
        name: "task",
        title: "one task, create to running",
        unit,
        measured,
        bounds: &[Bound::Part(DOCKER, 1.0, 10.0)],
        method: "POST /services/create with one replica, then GET /tasks every 5 ms until its state is running",
    })
}

fn once(daemon: &Daemon) -> Result<f64> {
    let start = Instant::now();
    let service = Service::create(daemon.api(), "task", 1)?;
    service.wait_for_task()?;
    let took = start.elapsed();
    service.remove()?;
    rest(Duration::from_millis(300))?;
    Ok(took.as_secs_f64())
}
