//! Takes snapshots at the interval set for the swarm and limits the size of the log, on every manager.

use skep_model::limits;
use skep_raft::RaftNode;
use skep_runtime::Env;
use skep_store::{StoreWriter, View};

/// Time between checks. Raft has a limit of its own, so a small delay does no harm.
const LOOK: std::time::Duration = std::time::Duration::from_secs(1);

/// Number of entries after which Raft takes a snapshot by itself.
pub(crate) const ENTRIES_MAX: u64 = 1_000_000;

/// Runs until it is dropped.
pub(crate) async fn keep(env: Env, writer: StoreWriter, raft: RaftNode) {
    let (mut seen, mut busy) = (0, false);
    loop {
        // If nothing changes, there is nothing to check. An idle manager sleeps.
        if !busy {
            seen = writer.store().version().changed(seen).await.0;
        }
        let metrics = raft.metrics();
        let due = is_due(&writer.view(), metrics.applied, metrics.snapshot);
        let begun = if due { raft.snapshot().await.map(|()| true) } else { raft.limit_log().await };
        busy = match begun {
            Ok(busy) => busy,
            Err(stopped) => {
                tracing::debug!(%stopped, "no more snapshots");
                return;
            }
        };
        env.sleep(LOOK).await;
    }
}

/// Whether enough entries were applied since the last snapshot.
fn is_due(view: &View, applied: Option<u64>, snapshot: Option<u64>) -> bool {
    let since = applied.unwrap_or_default().saturating_sub(snapshot.unwrap_or_default());
    let objects = view.size() as u64;
    view.cluster().is_some_and(|cluster| since >= interval(cluster.spec.snapshot_interval_entries, objects))
}

/// The number of entries between two snapshots. By default it grows with the state: otherwise each commit would
/// cost more the more objects there are. Records of older versions have 0 as their setting.
fn interval(setting: u64, objects: u64) -> u64 {
    match setting {
        0 | limits::SNAPSHOT_INTERVAL_ENTRIES => objects.max(limits::SNAPSHOT_INTERVAL_ENTRIES),
        chosen => chosen,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_default_interval_grows_with_the_state() {
        assert_eq!([interval(0, 5), interval(10_000, 5)], [10_000; 2]);
        assert_eq!([interval(10_000, 80_000), interval(100, 80_000)], [80_000, 100]);
    }
}
