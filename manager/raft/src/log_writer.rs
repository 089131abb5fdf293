//! The only user of the log files. It takes all waiting jobs, appends their entries, syncs once and then
//! answers.

use std::io;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use openraft::storage::IOFlushed;
use skep_log::{Record, SegmentedLog};
use tokio::sync::mpsc::UnboundedReceiver;
use tokio::sync::oneshot::Sender;

use crate::types::TypeConfig;

/// The name of the stored vote.
pub(crate) const VOTE: &str = "raft.vote";
/// The name of the stored log id of the last purged entry.
pub(crate) const PURGED: &str = "raft.purged";

/// The name of the stored indexes that members are known to have acknowledged.
pub(crate) const WITNESS: &str = "raft.witness";

/// The maximum number of jobs that share a sync, so that the first of them does not wait too long.
const MAX_JOBS: usize = 4096;

/// A request of the log store. Requests are handled in order.
pub(crate) enum Job {
    Append {
        records: Vec<Record>,
        done: IOFlushed<TypeConfig>,
    },
    Put {
        name: &'static str,
        bytes: Vec<u8>,
        done: Sender<io::Result<()>>,
    },
    Truncate {
        last: Option<u64>,
        done: Sender<io::Result<()>>,
    },
    Purge {
        last: u64,
        mark: Vec<u8>,
        done: Sender<io::Result<()>>,
    },
    /// Seals one more file with the current key. The answer says whether there was one.
    Reseal {
        done: Sender<io::Result<bool>>,
    },
    /// Reads the first entries of a range: as many as fit into `most` bytes, but at least one.
    Read {
        range: Range<u64>,
        most: u64,
        done: Sender<io::Result<Vec<Record>>>,
    },
    Weigh {
        snapshot: u64,
        kept: u64,
        done: Sender<io::Result<LogSize>>,
    },
}

/// The size of the log on disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct LogSize {
    /// The size of the entries after the snapshot, in bytes.
    pub(crate) after_snapshot: u64,
    /// The index of the first entry that is kept although the snapshot covers it.
    pub(crate) kept_from: u64,
}

/// Runs until the log store is dropped. `durable` is the index after the last synced entry.
pub(crate) async fn run(mut log: SegmentedLog, mut jobs: UnboundedReceiver<Job>, durable: Arc<AtomicU64>) {
    let mut waiting = Vec::new();
    while jobs.recv_many(&mut waiting, MAX_JOBS).await > 0 {
        let mut appended = Vec::new();
        for job in waiting.drain(..) {
            perform(&mut log, job, &mut appended, &durable);
        }
        // Those who wait have been told of a failure.
        drop(flush(&mut log, &mut appended, &durable));
    }
}

fn perform(log: &mut SegmentedLog, job: Job, appended: &mut Vec<IOFlushed<TypeConfig>>, durable: &AtomicU64) {
    match job {
        Job::Append { records, done } => match log.append(&records) {
            Ok(()) => appended.push(done),
            Err(error) => {
                tracing::error!(%error, "entries could not be written");
                done.io_completed(Err(error.into()));
            }
        },
        // Named values have their own file, which is durable when this returns. Earlier entries are synced first:
        // openraft takes a stored vote as proof that they are durable, and acknowledges them.
        Job::Put { name, bytes, done } => {
            answer(done, flush(log, appended, durable).and_then(|()| log.put_meta(name, &bytes)));
        }
        Job::Truncate { last, done } => {
            // Lowered before the cut, so that removed entries never count as durable.
            durable.fetch_min(last.map_or(0, |last| last + 1), Ordering::AcqRel);
            answer(done, log.truncate_after(last));
        }
        Job::Purge { last, mark, done } => {
            answer(done, log.put_meta(PURGED, &mark).and_then(|()| log.purge_to(last)));
        }
        Job::Reseal { done } => answer(done, log.reseal()),
        Job::Read { range, most, done } => answer(done, log.read_some(range, most)),
        Job::Weigh { snapshot, kept, done } => {
            let after_snapshot = log.weight(snapshot + 1..log.next());
            let kept_from = log.start_of_last(kept, snapshot + 1);
            answer(done, Ok(LogSize { after_snapshot, kept_from }));
        }
    }
}

/// Syncs the appended entries, and tells those who wait for them.
fn flush(
    log: &mut SegmentedLog,
    appended: &mut Vec<IOFlushed<TypeConfig>>,
    durable: &AtomicU64,
) -> Result<(), skep_log::Error> {
    if appended.is_empty() {
        return Ok(());
    }
    let result = log.sync().inspect_err(|error| tracing::error!(%error, "entries could not be synced"));
    if result.is_ok() {
        durable.store(log.next(), Ordering::Release);
    }
    // An io::Error cannot be cloned, so every waiter gets a new one with the same text.
    for done in appended.drain(..) {
        done.io_completed(result.as_ref().copied().map_err(|error| io::Error::other(error.to_string())));
    }
    result
}

fn answer<T>(done: Sender<io::Result<T>>, result: Result<T, skep_log::Error>) {
    if done.send(result.map_err(io::Error::from)).is_err() {
        tracing::debug!("nobody waits for the log any more");
    }
}

#[cfg(test)]
mod tests {
    use skep_log::{Key, MemoryDisk, Options};

    use super::*;

    #[test]
    fn a_vote_is_stored_only_after_the_entries_before_it() {
        let disk = MemoryDisk::default();
        let open = |disk| SegmentedLog::open(disk, Key::new(1, [1; 32]), Options::default()).unwrap().0;
        let (mut log, mut appended, durable) = (open(disk.clone()), Vec::new(), AtomicU64::new(0));
        let records = vec![Record { kind: 1, index: log.next(), payload: vec![7; 100] }];
        perform(&mut log, Job::Append { records, done: IOFlushed::noop() }, &mut appended, &durable);
        let (done, mut stored) = tokio::sync::oneshot::channel();
        perform(&mut log, Job::Put { name: VOTE, bytes: vec![1], done }, &mut appended, &durable);
        stored.try_recv().unwrap().unwrap();
        for seed in 0..20 {
            assert_eq!(open(disk.crash(seed)).next(), log.next(), "power cut {seed}");
        }
    }
}
