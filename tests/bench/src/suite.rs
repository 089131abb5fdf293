//! Runs all measures.

use anyhow::Result;

use crate::arguments::Arguments;
use crate::pair::Pair;
use crate::row::Row;
use crate::{machine, measure};

/// The results of a run.
#[derive(Debug, Default)]
pub struct Outcome {
    /// The machine that was used.
    pub(crate) machine: String,
    /// Load averages at the start.
    pub(crate) load_start: String,
    /// Load averages at the end.
    pub(crate) load_end: String,
    /// The results of the measures.
    pub(crate) rows: Vec<Row>,
    /// Additional information for the reader.
    pub(crate) notes: Vec<String>,
}

impl Outcome {
    /// Whether every bound holds.
    pub fn holds(&self) -> bool {
        self.rows.iter().all(Row::holds)
    }
}

/// Runs the requested measures.
///
/// # Errors
/// If a daemon fails, or the run is interrupted. Everything that was started is removed by then.
pub fn run(arguments: &Arguments) -> Result<Outcome> {
    let mut outcome =
        Outcome { machine: machine::description(), load_start: machine::load(), ..Outcome::default() };
    let with_docker = skep_harness::Dockerd::installed() && !arguments.no_peers;
    if !with_docker {
        outcome
            .notes
            .push("Docker was not measured: compared with what is recorded of a quiet machine".to_owned());
    }
    if arguments.asks_for("floor") {
        outcome.notes.extend(measure::floor(arguments.rounds)?);
    }
    if arguments.asks_for("idle") || arguments.asks_for("pending") {
        outcome.rows.extend(measure::fresh(arguments, with_docker)?);
    }
    if arguments.asks_for("list") {
        outcome.rows.extend(measure::list(arguments.rounds, with_docker)?);
    }
    if ["task", "cpu", "hundred", "pull", "run"].iter().any(|name| arguments.asks_for(name)) {
        running(arguments, &Pair::start(with_docker)?, &mut outcome)?;
    }
    outcome.load_end = machine::load();
    Ok(outcome)
}

/// Runs the measures that share one pair of daemons.
fn running(arguments: &Arguments, pair: &Pair, outcome: &mut Outcome) -> Result<()> {
    if arguments.asks_for("task") {
        outcome.rows.push(measure::task(pair, arguments.rounds)?);
    }
    if arguments.asks_for("cpu") {
        outcome.rows.push(measure::cpu(pair, arguments.long_rounds())?);
    }
    if arguments.asks_for("hundred") {
        outcome.rows.extend(measure::hundred(pair, arguments.long_rounds())?);
    }
    if arguments.asks_for("pull") {
        outcome.rows.extend(measure::pull(pair, arguments.long_rounds())?);
    }
    if arguments.asks_for("run") {
        let (row, notes) = measure::run(pair, arguments.rounds)?;
        outcome.rows.push(row);
        outcome.notes.extend(notes);
    }
    Ok(())
}
