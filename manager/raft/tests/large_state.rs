//! Tests with large data: a state as large as a swarm's ever gets, and a log whose commands are large while
//! the state stays small.

#[cfg(test)]
mod lab;

#[cfg(test)]
mod tests {
    use std::io::{Read, Write};
    use std::sync::{Arc, Mutex};
    use std::time::Duration;

    use skep_log::{Disk, MemoryDisk};
    use skep_raft::testing::MemoryNetwork;
    use skep_raft::{RaftNode, SnapshotWriter, StateMachine};

    use super::lab::{Cluster, LIMIT, address, options, until, until_within};

    /// As large as a command may be.
    const LINE_BYTES: usize = 4 << 20;
    /// Together 200 MiB.
    const LINES: usize = 50;
    /// Copying that much takes over a minute in a busy virtual machine, where each new page of memory is slow to get.
    const COPYING: Duration = Duration::from_secs(480);

    #[tokio::test(flavor = "multi_thread")]
    async fn two_hundred_megabytes_reach_a_new_member() {
        let mut cluster = Cluster { small_snapshots: true, ..Cluster::default() };
        cluster.grow(1).await;
        for _ in 0..LINES {
            cluster.write(&"x".repeat(LINE_BYTES)).await;
        }
        let first = cluster.managers[&1].node.clone();
        until_within(COPYING, "a snapshot of all of it", async || {
            let metrics = first.metrics();
            let is_done = metrics.snapshot == metrics.applied && metrics.purged.is_some();
            if !is_done {
                // Asked repeatedly, because a request is ignored while an earlier snapshot is being taken.
                first.snapshot().await.unwrap();
            }
            is_done.then_some(())
        })
        .await;
        cluster.start(2, MemoryDisk::default()).await;
        first.add_learner(2, &address(2), LIMIT).await.unwrap();
        cluster.all_equal_within(COPYING, LINES).await;
        assert!(cluster.managers[&2].node.metrics().snapshot.is_some(), "as a snapshot");
    }

    /// Keeps only the last command.
    #[derive(Default)]
    struct Last(Mutex<Vec<u8>>);

    impl StateMachine for Last {
        fn apply(&self, _index: u64, _term: u64, command: &[u8]) -> std::io::Result<Vec<u8>> {
            *self.0.lock().unwrap() = command.to_vec();
            Ok(Vec::new())
        }

        fn snapshot(&self) -> SnapshotWriter {
            let last = self.0.lock().unwrap().clone();
            Box::new(move |writer: &mut dyn Write| writer.write_all(&last))
        }

        fn restore(&self, reader: &mut dyn Read) -> std::io::Result<()> {
            let mut last = Vec::new();
            reader.read_to_end(&mut last)?;
            *self.0.lock().unwrap() = last;
            Ok(())
        }
    }

    fn held(disk: &MemoryDisk) -> u64 {
        disk.list().unwrap().iter().map(|name| disk.open(name).unwrap().size().unwrap()).sum()
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn a_log_of_large_commands_stays_as_small_as_the_state() {
        let disk = MemoryDisk::default();
        let mut options = options(1, &disk);
        (options.timings.snapshot_bytes, options.timings.kept_bytes) = (2 << 20, 1 << 20);
        options.timings.segment_bytes = 1 << 20;
        let last = Arc::new(Last::default());
        let node = RaftNode::open(options.clone(), last.clone(), MemoryNetwork::default().transport()).await;
        let node = node.unwrap();
        node.bootstrap(&address(1)).await.unwrap();
        until("it leads", async || node.linearizable(LIMIT).await.ok()).await;
        for number in 0..100_u8 {
            node.propose(&vec![number; 256 << 10], LIMIT).await.unwrap();
            node.limit_log().await.unwrap();
        }
        until("nothing is left to do", async || (!node.limit_log().await.unwrap()).then_some(())).await;
        assert!(held(&disk) < 6 << 20, "{} of 25 MiB are left", held(&disk));
        node.shutdown().await;
        let again = Arc::new(Last::default());
        let node =
            RaftNode::open(options, again.clone(), MemoryNetwork::default().transport()).await.unwrap();
        until("it leads again", async || node.linearizable(LIMIT).await.ok()).await;
        assert_eq!(*again.0.lock().unwrap(), vec![99; 256 << 10]);
    }
}
