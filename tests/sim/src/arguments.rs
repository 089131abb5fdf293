//! The command line of the simulator.

use std::time::Duration;

use clap::Parser;

use crate::operator::CommandList;
use crate::options::Options;
use crate::plant::Plant;
use crate::scenario::Scenario;
use crate::tier::Tier;

/// Runs a simulated cluster with a seed and checks its invariants.
#[derive(Debug, Parser)]
#[command(version)]
pub(crate) struct Arguments {
    /// What happens in a run [default: consecutive seeds take all scenarios in turn].
    #[arg(long)]
    pub(crate) scenario: Option<Scenario>,
    /// The seed [default: a random one].
    #[arg(long)]
    pub(crate) seed: Option<u64>,
    /// Use the product's gRPC between the nodes, over pipes in memory.
    #[arg(long)]
    pub(crate) wire: bool,
    /// Number of steps with faults, of 20 simulated milliseconds each. After them the cluster is repaired.
    #[arg(long, default_value_t = 2_000)]
    pub(crate) steps: u64,
    /// Number of seeds to run, counting up from the first one.
    #[arg(long, default_value_t = 1)]
    pub(crate) seeds: u64,
    /// Run seeds for this time (90s, 10m), counting up from the first one.
    #[arg(long = "for", value_parser = duration)]
    pub(crate) time: Option<Duration>,
    /// Number of nodes, managers and agents together. Up to three of them are managers.
    #[arg(long, default_value_t = 7)]
    pub(crate) nodes: usize,
    /// Number of seeds to run in parallel.
    #[arg(long, default_value_t = 1)]
    pub(crate) jobs: usize,
    /// Print the whole log.
    #[arg(long)]
    pub(crate) log: bool,
    /// Continue after a seed that fails.
    #[arg(long)]
    pub(crate) keep_going: bool,
    /// Add a known bug, to check that it is found.
    #[arg(long)]
    pub(crate) plant: Option<Plant>,
    /// Let the random operator give the commands in this file.
    #[arg(long, value_name = "FILE", value_parser = command_list)]
    pub(crate) commands: Option<CommandList>,
}

impl Arguments {
    /// The run with this seed.
    pub(crate) fn options(&self, seed: u64) -> Options {
        let managers = self.nodes.saturating_sub(1).clamp(1, 3);
        Options {
            scenario: self.scenario.unwrap_or(Scenario::in_turn(seed)),
            seed,
            tier: if self.wire { Tier::Wire } else { Tier::Messages },
            steps: self.steps,
            managers,
            agents: self.nodes.saturating_sub(managers),
            plant: self.plant,
            commands: self.commands.clone(),
            keep_all: self.log,
        }
    }
}

fn command_list(path: &str) -> Result<CommandList, String> {
    std::fs::read_to_string(path).map_err(|error| error.to_string())?.parse()
}

fn duration(text: &str) -> Result<Duration, String> {
    let wrong = || format!("'{text}' is not a duration: use 90s or 10m");
    let (number, unit) = text.split_at(text.len().saturating_sub(1));
    let number: u64 = number.parse().map_err(|_| wrong())?;
    match unit {
        "s" => Ok(Duration::from_secs(number)),
        "m" => Ok(Duration::from_secs(number * 60)),
        "h" => Ok(Duration::from_secs(number * 3_600)),
        _ => Err(wrong()),
    }
}
