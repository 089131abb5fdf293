//! Runs two builds of `skep-scale` in turns.

use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result};

use crate::arguments::Arguments;
use crate::command::output;
use crate::row::{Bound, Row};
use crate::sides::{Measured, OLDER, SKEP};
use crate::unit::Unit;

/// Measures many tasks, and many agents that lose their leader.
pub(crate) fn scale(arguments: &Arguments) -> Result<[Row; 2]> {
    let (mut tasks, mut agents) = <(Measured, Measured)>::default();
    let (rounds, size) = (arguments.long_rounds(), |full| arguments.size(full));
    let many = format!("--agents {} --tasks {}", size(1000), size(100_000));
    let killed = format!("--agents {} --tasks {} --kill-leader-at {}", size(5000), size(10_000), size(5000));
    for (flags, text, into) in
        [(many, "tasks run after ", &mut tasks), (killed, "connected again after ", &mut agents)]
    {
        for round in 1..=rounds {
            for (side, program) in [SKEP, OLDER].into_iter().zip(&arguments.scale) {
                into.take(&format!("{flags} {round}/{rounds}"), side, Unit::Seconds, || {
                    once(program, &flags, text)
                })?;
            }
        }
    }
    let row = |title, measured, bounds, method| Row {
        name: "scale",
        title,
        unit: Unit::Seconds,
        measured,
        bounds,
        method,
    };
    Ok([
        row(
            "100,000 tasks on 1,000 nodes",
            tasks,
            &[Bound::Part(OLDER, 1.0, 1.4)],
            "skep-scale deploy, from the first service until a follower has seen all tasks run",
        ),
        row(
            "5,000 agents back after the leader's death",
            agents,
            &[Bound::Part(OLDER, 1.0, 3.0)],
            "skep-scale deploy --agents 5000 --tasks 10000 --kill-leader-at 5000, from the kill until all are connected",
        ),
    ])
}

/// The seconds that follow the text in the program's output.
fn once(program: &Path, flags: &str, text: &str) -> Result<f64> {
    let said = output(
        Command::new("prlimit").arg("--nofile=20000").arg(program).arg("deploy").args(flags.split(' ')),
    )?;
    let seconds = said.split_once(text).and_then(|(_, rest)| rest.split(' ').next()?.parse().ok());
    seconds.with_context(|| format!("no time in: {said}"))
}
