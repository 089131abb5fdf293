//! The options of a run.

use std::time::Duration;

use clap::ValueEnum;

use crate::operator::CommandList;
use crate::plant::Plant;
use crate::scenario::Scenario;
use crate::tier::Tier;

/// The duration of one step. Invariants are checked once in each step.
pub(crate) const STEP: Duration = Duration::from_millis(20);

/// Everything that determines a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Options {
    pub(crate) scenario: Scenario,
    /// Determines all random choices.
    pub(crate) seed: u64,
    /// How the nodes communicate.
    pub(crate) tier: Tier,
    /// The number of steps with faults, before everything is repaired.
    pub(crate) steps: u64,
    /// The number of managers.
    pub(crate) managers: usize,
    /// The number of agents.
    pub(crate) agents: usize,
    /// A known bug to add, if any.
    pub(crate) plant: Option<Plant>,
    /// What the random operator does in place of drawing its commands.
    pub(crate) commands: Option<CommandList>,
    /// Whether to keep the whole log instead of its last lines.
    pub(crate) keep_all: bool,
}

impl Options {
    /// The command that repeats this run and prints its log.
    pub(crate) fn command(&self) -> String {
        let Self { scenario, seed, tier, steps, managers, agents, plant, commands, keep_all: _ } = self;
        let scenario = name(scenario);
        let nodes = managers + agents;
        let wire = if *tier == Tier::Wire { " --wire" } else { "" };
        let plant = plant.map(|plant| format!(" --plant {}", name(&plant))).unwrap_or_default();
        let commands = if commands.is_some() { " --commands FILE" } else { "" };
        format!(
            "cargo sim --scenario {scenario} --seed {seed} --steps {steps} --nodes {nodes}{wire}{plant}{commands} --log"
        )
    }
}

/// A value as it is written on the command line.
pub(crate) fn name(value: &impl ValueEnum) -> String {
    value.to_possible_value().map(|value| value.get_name().to_owned()).unwrap_or_default()
}
