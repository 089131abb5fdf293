//! Measures a hundred containers.

use std::time::{Duration, Instant};

use anyhow::Result;

use crate::arguments::Arguments;
use crate::daemon::Daemon;
use crate::nomad::Nomad;
use crate::patience::rest;
use crate::row::{Bound, Row};
use crate::sides::{DOCKER, Measured, NOMAD, Sides};
use crate::unit::Unit;
use crate::workload::Service;

const REPLICAS: u32 = 100;
/// Pause before measuring a daemon's memory.
const SETTLE: Duration = Duration::from_secs(3);

/// Measures the time to start a hundred containers, and the orchestrator's memory for each running one.
pub(crate) fn hundred(sides: &Sides, nomad: Option<&Nomad>, arguments: &Arguments) -> Result<[Row; 2]> {
    let (rounds, count) = (arguments.long_rounds(), arguments.size(REPLICAS));
    let (mut time, mut baseline, mut growth) = <(Measured, Measured, Measured)>::default();
    sides.round("memory without containers", Unit::Mebibytes, &mut baseline, |daemon| {
        rest(SETTLE)?;
        daemon.memory_kib()
    })?;
    for round in 1..=rounds {
        let about = format!("hundred {round}/{rounds}");
        sides.round(&about, Unit::Seconds, &mut time, |daemon| {
            let (seconds, kib) = once(daemon, count)?;
            // The baseline is from before the first round, so memory that a daemon keeps counts.
            let before = baseline.median(daemon.name()).unwrap_or(f64::NAN);
            growth.push(daemon.name(), (kib - before) / f64::from(count));
            Ok(seconds)
        })?;
        nomad
            .iter()
            .try_for_each(|nomad| time.take(&about, NOMAD, Unit::Seconds, || nomad.started(count)))?;
    }
    Ok([time_row(time), memory_row(growth)])
}

/// Returns the seconds until all containers run, and the memory in KiB while they run.
fn once(daemon: &Daemon, count: u32) -> Result<(f64, f64)> {
    let start = Instant::now();
    let service = Service::create(daemon.api(), "hundred", count)?;
    service.wait_for_count(count)?;
    let took = start.elapsed();
    rest(SETTLE)?;
    let memory = daemon.memory_kib()?;
    service.remove()?;
    rest(SETTLE)?;
    Ok((took.as_secs_f64(), memory))
}

fn time_row(measured: Measured) -> Row {
    Row {
        name: "hundred",
        title: "0 to 100 replicas running",
        unit: Unit::Seconds,
        measured,
        bounds: &[Bound::Part(DOCKER, 1.0, 30.0)],
        method: "POST /services/create with 100 replicas, then GET /services?status=true every 25 ms until 100 run",
    }
}

fn memory_row(measured: Measured) -> Row {
    Row {
        name: "hundred",
        title: "memory per running container",
        unit: Unit::Kibibytes,
        measured,
        bounds: &[Bound::Part(DOCKER, 1.0, 10.0)],
        method: "PSS of the daemon and all that it started (keeper; containerd and shims), the containers' own processes \
                 left out, 3 s after 100 run, less the same before the first of them, divided by 100",
    }
}
