//! The command line of `skep-bench`.

use std::path::PathBuf;

use clap::Parser;

use crate::peers::Peers;

/// Measure Skep and its peers side by side on this machine. Needs root and about fifteen minutes.
#[derive(Debug, Clone, Parser)]
#[command(name = "skep-bench")]
pub struct Arguments {
    /// The `skep` to measure [default: a build with the profile dist].
    #[arg(long, value_name = "PATH")]
    pub binary: Option<PathBuf>,
    /// Number of rounds for measuring one task. Measures with many containers use a third of it, but at least
    /// one.
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = clap::value_parser!(u32).range(1..))]
    pub rounds: u32,
    /// Only run these measures.
    #[arg(long, value_name = "NAME", value_delimiter = ',',
          value_parser = ["idle", "pending", "list", "task", "cpu", "hundred", "pull", "run", "checks", "rebuild",
                          "unchanged", "edit", "stream"])]
    pub only: Vec<String>,
    /// Use a twentieth of the containers, nodes and bytes, to see that the measures work.
    #[arg(long)]
    pub small: bool,
    /// Also compare two builds of `skep-scale`.
    #[arg(long, value_names = ["PATH", "OLDER"], num_args = 2)]
    pub scale: Vec<PathBuf>,
    /// Also write all samples to this file.
    #[arg(long, value_name = "FILE")]
    pub json: Option<PathBuf>,
    /// The programs to compare with.
    #[command(flatten)]
    pub peers: Peers,
}

impl Arguments {
    /// Whether a measure was requested.
    pub(crate) fn asks_for(&self, name: &str) -> bool {
        self.only.is_empty() || self.only.iter().any(|asked| asked == name)
    }

    /// The number of rounds for measures that take long.
    pub(crate) fn long_rounds(&self) -> u32 {
        (self.rounds / 3).max(1)
    }

    /// A number of containers, nodes or files in this run.
    pub(crate) fn size(&self, full: u32) -> u32 {
        if self.small { full.div_ceil(20) } else { full }
    }
}
