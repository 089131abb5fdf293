//! Measures lists with many services and tasks.

use std::time::Instant;

use anyhow::{Result, ensure};
use serde_json::json;
use skep_harness::encoded;

use crate::arguments::Arguments;
use crate::daemon::Daemon;
use crate::row::{Bound, Row};
use crate::sides::{DOCKER, Measured, Sides};
use crate::unit::Unit;
use crate::workload::Service;

/// The number of services, and of tasks in each. No node can take these tasks.
const SERVICES: u32 = 500;
const TASKS: u32 = 40;

/// Measures the lists that operators use most, with many tasks. Uses new daemons.
pub(crate) fn list(arguments: &Arguments) -> Result<Vec<Row>> {
    let (rounds, count) = (arguments.rounds, arguments.size(SERVICES));
    let sides = Sides::start(&arguments.peers)?;
    sides.round("list, to make the services", Unit::Seconds, &mut Measured::default(), |daemon| {
        fill(daemon, count)
    })?;
    let (mut services, mut tasks) = (Measured::default(), Measured::default());
    let one = format!("/tasks?filters={}", encoded(&json!({ "service": [name(count / 2)] }).to_string()));
    // The two lists are not measured in turns: after a long list, Docker's garbage collection still runs
    // during the next measure.
    for (what, path, into) in
        [("services", "/services?status=true", &mut services), ("tasks", &one, &mut tasks)]
    {
        for round in 1..=rounds {
            let about = format!("list of {what} {round}/{rounds}");
            sides.round(&about, Unit::Milliseconds, into, |daemon| time_of(daemon, path))?;
        }
    }
    let row = |title, measured, bounds, method| Row {
        name: "list",
        title,
        unit: Unit::Milliseconds,
        measured,
        bounds,
        method,
    };
    Ok(vec![
        row(
            "list 500 services of 20000 tasks",
            services,
            &[Bound::Part(DOCKER, 1.0, 2.0)],
            "GET /services?status=true, until the answer is read, with 500 services of 40 tasks each that no node can take",
        ),
        row(
            "list the tasks of one of them",
            tasks,
            // Both sides take about a millisecond, most of which any call needs.
            &[Bound::Part(DOCKER, 3.0, 2.0)],
            "GET /tasks of one of these services, by its name, until the answer is read",
        ),
    ])
}

/// The time until the response is read. What a client does with it takes the same time for both sides.
fn time_of(daemon: &Daemon, path: &str) -> Result<f64> {
    let begun = Instant::now();
    let answer = daemon.api().answer("GET", path, "application/json", b"")?;
    let took = begun.elapsed();
    ensure!(answer.status == 200, "GET {path}: {} {}", answer.status, answer.body);
    Ok(took.as_secs_f64())
}

/// Creates the services. Returns the seconds that it took.
fn fill(daemon: &Daemon, count: u32) -> Result<f64> {
    let begun = Instant::now();
    let made = (1..=count).map(|number| Service::create_pending(daemon.api(), &name(number), TASKS));
    let made = made.collect::<Result<Vec<_>>>()?;
    made.iter().try_for_each(|service| service.wait_for_pending(TASKS))?;
    Ok(begun.elapsed().as_secs_f64())
}

fn name(number: u32) -> String {
    format!("list{number}")
}
