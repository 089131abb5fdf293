//! The command line of `skep-failover`.

use std::path::PathBuf;

use clap::Parser;

/// Kill leaders and workers of a swarm with 3 managers and 2 workers under load. Needs root.
#[derive(Debug, Clone, Parser)]
#[command(name = "skep-failover")]
pub struct Arguments {
    /// Number of times to kill the leader.
    #[arg(long, value_name = "N", default_value_t = 50)]
    pub kills: u32,
    /// Number of times to freeze the leader for five seconds.
    #[arg(long, value_name = "N", default_value_t = 5)]
    pub freezes: u32,
    /// Number of times to kill a worker with everything it runs.
    #[arg(long, value_name = "N", default_value_t = 10)]
    pub workers: u32,
    /// Number of times to stop and start all managers.
    #[arg(long, value_name = "N", default_value_t = 100)]
    pub schedules: u32,
    /// Minutes to keep all CPU cores busy while no host fails.
    #[arg(long, value_name = "MINUTES", default_value_t = 0)]
    pub busy: u32,
    /// Maximum number of rounds of each kind with Docker, which takes long.
    #[arg(long, value_name = "N", default_value_t = 5)]
    pub peer_rounds: u32,
    /// Docker's `dockerd`, 28 or newer [default: that of `tests/bench/get-peers`].
    #[arg(long, value_name = "PATH", conflicts_with = "no_peers")]
    pub docker: Option<PathBuf>,
    /// Do not run Docker.
    #[arg(long)]
    pub no_peers: bool,
    /// Repeat the schedules of an earlier run, which printed this seed.
    #[arg(long, value_name = "SEED")]
    pub seed: Option<u64>,
}

impl Arguments {
    /// The arguments for Docker, with fewer rounds.
    pub(crate) fn for_peer(&self) -> Self {
        let most = |rounds: u32| rounds.min(self.peer_rounds);
        Self {
            kills: most(self.kills),
            freezes: most(self.freezes),
            workers: most(self.workers),
            schedules: most(self.schedules),
            busy: 0,
            ..self.clone()
        }
    }
}
