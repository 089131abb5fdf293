//! Tests with large data: a state as large as a swarm's ever gets, and a log whose commands are large while
//! the state stays small.

use std::io::{Read, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use skep_log::{Disk, MemoryDisk, RealDisk};
use skep_raft::testing::MemoryNetwork;
use skep_raft::{Options, RaftNode, SnapshotWriter, StateMachine};

use super::lab::{Cluster, LIMIT, address, options, until};

const BLOCK_BYTES: usize = 1 << 20;
const BLOCKS: u8 = 200;

/// A state whose snapshot is large although it takes no memory: each block is filled with its own number.
#[derive(Default)]
struct Blocks {
    restored: AtomicU64,
}

impl StateMachine for Blocks {
    fn apply(&self, _index: u64, _term: u64, _command: &[u8]) -> std::io::Result<Vec<u8>> {
        Ok(Vec::new())
    }

    fn snapshot(&self) -> SnapshotWriter {
        Box::new(|writer: &mut dyn Write| {
            (0..BLOCKS).try_for_each(|number| writer.write_all(&vec![number; BLOCK_BYTES]))
        })
    }

    fn restore(&self, reader: &mut dyn Read) -> std::io::Result<()> {
        let mut block = vec![0; BLOCK_BYTES];
        for number in 0..BLOCKS {
            reader.read_exact(&mut block)?;
            assert!(block == vec![number; BLOCK_BYTES], "block {number} differs");
            self.restored.store(u64::from(number) + 1, Ordering::Relaxed);
        }
        assert_eq!(reader.read(&mut block)?, 0, "the snapshot is too long");
        Ok(())
    }
}

/// Waits for as long as `progress` keeps reaching new heights, so a transfer that starts over and over fails.
async fn until_done(what: &str, progress: impl Fn() -> u64, is_done: impl Fn() -> bool) {
    let mut highest = 0;
    while !is_done() {
        highest = until(what, async || Some(progress()).filter(|now| *now > highest || is_done())).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn two_hundred_megabytes_reach_a_new_member() {
    let scratch = tempfile::tempdir().unwrap();
    let network = MemoryNetwork::default();
    let start = async |id: u64, state: Arc<Blocks>| {
        // A disk in memory would keep three copies of each file.
        let disk: Arc<dyn Disk> = Arc::new(RealDisk::open(scratch.path().join(id.to_string())).unwrap());
        let mut options = Options { disk: Arc::clone(&disk), ..options(id, &MemoryDisk::default()) };
        options.timings.kept_entries = 0;
        let node = RaftNode::open(options, state, network.transport()).await.unwrap();
        network.attach(id, node.clone());
        (node, disk)
    };
    let (first, disk) = start(1, Arc::default()).await;
    first.bootstrap(&address(1)).await.unwrap();
    until("write", async || first.propose(b"any", LIMIT).await.ok()).await;
    first.snapshot().await.unwrap();
    until_done("progress of the snapshot", || held(&*disk), || first.metrics().purged.is_some()).await;

    let state = Arc::new(Blocks::default());
    let (second, disk) = start(2, Arc::clone(&state)).await;
    until("new member", async || first.add_learner(2, &address(2), LIMIT).await.ok()).await;
    let restored = || state.restored.load(Ordering::Relaxed);
    until_done("progress of the transfer", || held(&*disk), || restored() > 0).await;
    until_done("progress of the restore", restored, || second.metrics().snapshot.is_some()).await;
    assert_eq!(restored(), u64::from(BLOCKS));
    second.shutdown().await;
    first.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_largest_command_is_accepted() {
    let cluster = Cluster::of(1).await;
    cluster.write(&"x".repeat(skep_raft::Timings::default().max_command_bytes)).await;
    cluster.all_equal(1).await;
}

/// Keeps only the last command.
#[derive(Default)]
struct Last(Mutex<Vec<u8>>);

impl StateMachine for Last {
    fn apply(&self, _index: u64, _term: u64, command: &[u8]) -> std::io::Result<Vec<u8>> {
        *self.0.lock() = command.to_vec();
        Ok(Vec::new())
    }

    fn snapshot(&self) -> SnapshotWriter {
        let last = self.0.lock().clone();
        Box::new(move |writer: &mut dyn Write| writer.write_all(&last))
    }

    fn restore(&self, reader: &mut dyn Read) -> std::io::Result<()> {
        let mut last = Vec::new();
        reader.read_to_end(&mut last)?;
        *self.0.lock() = last;
        Ok(())
    }
}

/// The size of all files. One may be renamed or removed meanwhile.
fn held(disk: &dyn Disk) -> u64 {
    disk.list().unwrap().iter().filter_map(|name| disk.open(name).ok()?.size().ok()).sum()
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
    let node = RaftNode::open(options, again.clone(), MemoryNetwork::default().transport()).await.unwrap();
    until("it leads again", async || node.linearizable(LIMIT).await.ok()).await;
    assert_eq!(*again.0.lock(), vec![99; 256 << 10]);
}
