//! The memory of each daemon, and the size of each manager's log.

use std::fmt;
use std::path::Path;

use anyhow::{Context, Result};

use super::swarm::{MANAGERS, Swarm};
use crate::memory::proportional_kib;

/// The sizes at one time, by host.
#[derive(Clone, Debug, Default)]
pub(super) struct Levels {
    /// MiB of memory.
    pub(super) memory: Vec<f64>,
    /// MiB of the log of Raft and its snapshots.
    pub(super) log: Vec<f64>,
}

impl Levels {
    pub(super) fn of(swarm: &Swarm) -> Result<Self> {
        let memory = (0..swarm.cluster.len()).map(|host| {
            let pid = swarm.cluster.host(host).daemon_pid().context("a daemon does not run")?;
            Ok(proportional_kib(&[pid])? / 1024.0)
        });
        let log = (0..MANAGERS).map(|host| size(&swarm.cluster.host(host).path("data/raft")));
        Ok(Self { memory: memory.collect::<Result<_>>()?, log: log.collect::<Result<_>>()? })
    }
}

impl fmt::Display for Levels {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "memory {:.0?} MiB, logs {:.1?} MiB", self.memory, self.log)
    }
}

/// MiB of all files below a directory. A file that is removed meanwhile counts as empty.
fn size(dir: &Path) -> Result<f64> {
    let mut sum = 0.0;
    for entry in std::fs::read_dir(dir).with_context(|| format!("read {}", dir.display()))?.flatten() {
        let Ok(data) = entry.metadata() else { continue };
        #[expect(clippy::cast_precision_loss, reason = "some millions")]
        let bytes = data.len() as f64;
        sum += if data.is_dir() { size(&entry.path())? } else { bytes / f64::from(1 << 20) };
    }
    Ok(sum)
}
