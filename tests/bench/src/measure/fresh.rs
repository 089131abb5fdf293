//! Measures the memory of new daemons.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::Result;

use crate::arguments::Arguments;
use crate::daemon::Daemon;
use crate::patience::rest;
use crate::row::{Bound, Row};
use crate::sides::{DOCKER, Measured, Sides};
use crate::unit::Unit;
use crate::workload::Service;

const PENDING: u32 = 10_000;
/// Pause before measuring a daemon's memory.
const SETTLE: Duration = Duration::from_secs(5);

/// Measures the memory of a daemon that was just started, and the memory per pending task. Each round uses
/// new daemons, because memory freed by earlier measures would hide the growth.
pub(crate) fn fresh(arguments: &Arguments) -> Result<Vec<Row>> {
    let (mut idle, mut anonymous, mut pending) = <(Measured, Measured, Measured)>::default();
    let (rounds, count) = (arguments.long_rounds(), arguments.size(PENDING));
    for round in 1..=rounds {
        let sides = Sides::start(&arguments.peers)?;
        let mut before = BTreeMap::new();
        sides.round(&format!("idle {round}/{rounds}"), Unit::Mebibytes, &mut idle, |daemon| {
            rest(SETTLE)?;
            let memory = daemon.memory_kib()?;
            before.insert(daemon.name(), memory);
            Ok(memory)
        })?;
        sides.round(
            &format!("anonymous {round}/{rounds}"),
            Unit::Mebibytes,
            &mut anonymous,
            Daemon::anonymous_kib,
        )?;
        if arguments.asks_for("pending") {
            sides.round(&format!("pending {round}/{rounds}"), Unit::Kibibytes, &mut pending, |daemon| {
                let before = before.get(daemon.name()).copied().unwrap_or(f64::NAN);
                Ok((with_pending(daemon, count)? - before) / f64::from(count))
            })?;
        }
    }
    let rows = [idle_row(idle), anonymous_row(anonymous), pending_row(pending)];
    Ok(rows.into_iter().filter(|row| arguments.asks_for(row.name)).collect())
}

fn with_pending(daemon: &Daemon, count: u32) -> Result<f64> {
    let service = Service::create_pending(daemon.api(), "pending", count)?;
    service.wait_for_pending(count)?;
    rest(SETTLE)?;
    daemon.memory_kib()
}

fn idle_row(measured: Measured) -> Row {
    Row {
        name: "idle",
        title: "idle daemon, manager and worker",
        unit: Unit::Mebibytes,
        measured,
        bounds: &[Bound::Part(DOCKER, 1.0, 6.0)],
        method: "PSS of a new daemon and all that it started (keeper; containerd), 5 s after it made a swarm and took the \
                 image",
    }
}

fn anonymous_row(measured: Measured) -> Row {
    Row {
        name: "idle",
        title: "of that, anonymous memory",
        unit: Unit::Mebibytes,
        measured,
        bounds: &[Bound::Size(8.0 * 1024.0)],
        method: "Pss_Anon of the same processes; the rest is pages of their programs' files",
    }
}

fn pending_row(measured: Measured) -> Row {
    Row {
        name: "pending",
        title: "memory per pending task",
        unit: Unit::Kibibytes,
        measured,
        bounds: &[Bound::Size(1.5)],
        method: "growth of the same PSS in a new daemon by a service of 10000 tasks that reserve more memory than the node \
                 has, 5 s after the last is pending, divided by 10000",
    }
}
