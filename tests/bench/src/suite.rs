//! Runs all measures.

use anyhow::Result;

use crate::arguments::Arguments;
use crate::nomad::Nomad;
use crate::row::Row;
use crate::sides::Sides;
use crate::{machine, measure};

/// The results of a run.
#[derive(Debug, Default)]
pub struct Outcome {
    /// The machine that was used.
    pub(crate) machine: String,
    /// Each program, and what it says that it is.
    pub(crate) versions: Vec<(&'static str, String)>,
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
    let arguments = &Arguments { peers: arguments.peers.found()?, ..arguments.clone() };
    let (machine, versions) = (machine::description(), arguments.peers.versions()?);
    let mut outcome = Outcome { machine, versions, load_start: machine::load(), ..Outcome::default() };
    if arguments.small {
        outcome.notes.push("With --small, sizes are a twentieth of what is said above.".to_owned());
    }
    if arguments.asks_for("idle") || arguments.asks_for("pending") {
        outcome.rows.extend(measure::fresh(arguments)?);
    }
    if arguments.asks_for("list") {
        outcome.rows.extend(measure::list(arguments)?);
    }
    if ["task", "cpu", "hundred", "pull", "run", "checks", "rebuild", "unchanged"]
        .iter()
        .any(|name| arguments.asks_for(name))
    {
        running(arguments, &Sides::start(&arguments.peers)?, &mut outcome)?;
    }
    if arguments.asks_for("edit") {
        outcome.rows.push(measure::edit(arguments)?);
    }
    if arguments.asks_for("stream") {
        outcome.rows.push(measure::stream(arguments)?);
    }
    if !arguments.scale.is_empty() {
        outcome.rows.extend(measure::scale(arguments)?);
    }
    outcome.load_end = machine::load();
    Ok(outcome)
}

/// Runs the measures that share their daemons.
fn running(arguments: &Arguments, sides: &Sides, outcome: &mut Outcome) -> Result<()> {
    if arguments.asks_for("task") || arguments.asks_for("hundred") {
        let nomad = Nomad::start(&arguments.peers)?;
        if arguments.asks_for("task") {
            outcome.rows.push(measure::task(sides, nomad.as_ref(), arguments.rounds)?);
        }
        if arguments.asks_for("hundred") {
            outcome.rows.extend(measure::hundred(sides, nomad.as_ref(), arguments)?);
        }
    }
    if arguments.asks_for("cpu") {
        outcome.rows.push(measure::cpu(sides, arguments)?);
    }
    if arguments.asks_for("pull") {
        outcome.rows.extend(measure::pull(sides, arguments)?);
    }
    if arguments.asks_for("run") {
        let (row, notes) = measure::run(sides, arguments)?;
        outcome.rows.push(row);
        outcome.notes.extend(notes);
    }
    if arguments.asks_for("checks") {
        outcome.rows.push(measure::checks(sides, arguments)?);
    }
    if arguments.asks_for("rebuild") {
        outcome.rows.extend(measure::rebuild(sides, arguments)?);
    }
    if arguments.asks_for("unchanged") {
        outcome.rows.extend(measure::unchanged(sides, arguments)?);
    }
    Ok(())
}
