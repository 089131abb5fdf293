//! The command line of `skep-soak`.

use std::path::PathBuf;

use clap::Parser;

/// Use a swarm of three hosts without a break, and check that nothing grows with its age. Needs root.
#[derive(Debug, Clone, Parser)]
#[command(name = "skep-soak")]
pub struct Arguments {
    /// The `skep` to measure [default: a build with the profile dist].
    #[arg(long, value_name = "PATH")]
    pub binary: Option<PathBuf>,
    /// How long it takes.
    #[arg(long, value_name = "MINUTES", default_value_t = 60)]
    pub minutes: u32,
    /// The least time from the start of one round of operations to that of the next.
    #[arg(long, value_name = "SECONDS", default_value_t = 0)]
    pub pace: u32,
    /// Requests a second, half to a route and half to a published port. With fewer than 20, a task that stops would
    /// close idle connections.
    #[arg(long, value_name = "N", default_value_t = 200, value_parser = clap::value_parser!(u32).range(20..))]
    pub requests: u32,
    /// Do not fill the audit log and the records of tasks first. Daemons then grow until those are full.
    #[arg(long)]
    pub young: bool,
    /// Leave the log budget and the snapshot interval at their defaults. Kept logs then grow all the time, up to that budget.
    #[arg(long)]
    pub default_limits: bool,
    /// Also write all samples to this file, as they are taken: seconds, host, subject, gauge and value.
    #[arg(long, value_name = "FILE")]
    pub samples: Option<PathBuf>,
}
