//! The command line of `skep-scale`.

use clap::builder::RangedU64ValueParser;
use clap::{Args, Parser, Subcommand};

/// Measure how the control plane scales. Needs no root.
#[derive(Debug, Parser)]
#[command(name = "skep-scale")]
pub(crate) struct Arguments {
    #[command(subcommand)]
    pub(crate) task: Task,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Task {
    /// Measure how long many tasks on many nodes need until all run.
    Deploy(Deploy),
    /// Measure small writes, each acknowledged by a majority of managers.
    Write(Write),
    /// One manager.
    #[command(hide = true)]
    Manager { words: Vec<String> },
    /// All agents.
    #[command(hide = true)]
    Agents { words: Vec<String> },
}

#[derive(Debug, Args)]
pub(crate) struct Deploy {
    /// Number of managers.
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = at_least_one())]
    pub(crate) managers: usize,
    /// Number of nodes with an agent.
    #[arg(long, value_name = "N", default_value_t = 1000, value_parser = at_least_one())]
    pub(crate) agents: usize,
    /// Number of services.
    #[arg(long, value_name = "N", default_value_t = 100, value_parser = at_least_one())]
    pub(crate) services: usize,
    /// Number of tasks of all services together.
    #[arg(long, value_name = "N", default_value_t = 100_000, value_parser = at_least_one())]
    pub(crate) tasks: usize,
    /// Give each service a network of its own, so that its nodes are told of all its tasks.
    #[arg(long)]
    pub(crate) networks: bool,
    /// Kill the leader when this many tasks run.
    #[arg(long, value_name = "TASKS")]
    pub(crate) kill_leader_at: Option<usize>,
    /// Number of busy loops that take CPU time from the managers meanwhile.
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub(crate) busy: usize,
    /// In the end, measure what single changes cost the leader, this many of each kind.
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub(crate) changes: usize,
    /// Give up after this many seconds.
    #[arg(long, value_name = "SECONDS", default_value_t = 170)]
    pub(crate) limit: u64,
    /// Record where a process spends its time, with Debian's linux-perf: `leader`, `follower` or `agents`.
    #[arg(long, value_name = "PROCESS", value_parser = ["leader", "follower", "agents"])]
    pub(crate) perf: Option<String>,
}

#[derive(Debug, Args)]
pub(crate) struct Write {
    /// Number of managers.
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = at_least_one())]
    pub(crate) managers: usize,
    /// Numbers of clients that write at the same time.
    #[arg(long, value_name = "N", value_delimiter = ',', default_values_t = [1, 16, 1000], value_parser = at_least_one())]
    pub(crate) clients: Vec<usize>,
    /// How long each measurement takes.
    #[arg(long, value_name = "SECONDS", default_value_t = 8)]
    pub(crate) seconds: u64,
    /// Also measure etcd (Debian's etcd-server), in turns, and compare.
    #[arg(long)]
    pub(crate) etcd: bool,
}

fn at_least_one() -> RangedU64ValueParser<usize> {
    RangedU64ValueParser::new().range(1..)
}
