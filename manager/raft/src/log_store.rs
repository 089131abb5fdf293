//! The log storage that openraft needs, based on [`SegmentedLog`].

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::io;
use std::ops::{Bound, Range, RangeBounds};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use futures::{Stream, TryStreamExt, stream};
use openraft::entry::RaftEntry;
use openraft::storage::{IOFlushed, RaftLogStorage};
use openraft::{LogState, OptionalSend, RaftLogReader};
use parking_lot::Mutex;
use skep_log::{Record, SegmentedLog};
use tokio::sync::mpsc::{UnboundedSender, WeakUnboundedSender, unbounded_channel};
use tokio::sync::oneshot;

use crate::error::OpenError;
use crate::log_cache::LogCache;
use crate::log_writer::{self, Job, LogSize};
use crate::spawner::Spawner;
use crate::types::{Entry, LogId, TypeConfig, Vote};

/// The kind of the log records that hold Raft entries.
pub(crate) const ENTRY: u8 = 1;
/// How many bytes of entries are read, sent to a follower or applied at a time. A larger entry is handled
/// alone.
const PIECE_BYTES: u64 = 1 << 20;

/// The Raft log. Clones share it. Entries can be read as soon as they are appended. They are reported as
/// flushed when a sync has made them durable; all waiting entries share one sync.
#[derive(Clone, Debug)]
pub(crate) struct LogStore {
    /// Needs no bound of its own: appended entries belong to proposals and messages that wait for them, and all other
    /// jobs are awaited.
    jobs: UnboundedSender<Job>,
    state: Arc<Mutex<LogStoreState>>,
    /// The index after the last synced entry.
    durable: Arc<AtomicU64>,
}

#[derive(Debug)]
struct LogStoreState {
    vote: Option<Vote>,
    /// The index of the first entry in the log. It is greater than the index of `last` when the log is empty.
    first: u64,
    last: Option<LogId>,
    purged: Option<LogId>,
    /// An entry that this member had applied before it was opened.
    applied_before: Option<LogId>,
    cache: LogCache,
}

impl LogStore {
    /// Takes over a newly opened log and starts its writer.
    ///
    /// # Errors
    /// [`OpenError::Content`] when stored data cannot be decoded, [`OpenError::Log`] for errors of the log,
    /// [`OpenError::Io`] when no thread can be started.
    pub(crate) fn start(mut log: SegmentedLog, spawner: &dyn Spawner) -> Result<Self, OpenError> {
        let vote = read_vote(&log)?;
        let purged = read_purged(&log)?;
        if let Some(purged) = &purged {
            // After a crash between the two steps of a purge, the log still holds the purged entries.
            log.purge_to(purged.index())?;
        }
        let last = read_last(&log)?;
        let (first, applied_before) = (log.first(), read_applied(&log));
        let (jobs, queue) = unbounded_channel();
        // Opening a log syncs it, so all its entries are durable.
        let durable = Arc::new(AtomicU64::new(log.next()));
        spawner.dedicated("raft-log", Box::pin(log_writer::run(log, queue, Arc::clone(&durable))))?;
        let state = LogStoreState { vote, first, last, purged, applied_before, cache: LogCache::default() };
        Ok(Self { jobs, state: Arc::new(Mutex::new(state)), durable })
    }

    /// The last vote that the disk has confirmed.
    pub(crate) fn vote(&self) -> Option<Vote> {
        self.state.lock().vote
    }

    /// The last purged log id. A snapshot must cover it.
    pub(crate) fn purged(&self) -> Option<LogId> {
        self.state.lock().purged
    }

    /// The index of the last entry in the log, or of the last purged entry when the log is empty.
    pub(crate) fn last(&self) -> Option<u64> {
        self.last_id().map(|last| last.index())
    }

    /// The id of that entry.
    pub(crate) fn last_id(&self) -> Option<LogId> {
        self.state.lock().last
    }

    /// The index of the last synced entry.
    pub(crate) fn durable(&self) -> Option<u64> {
        self.durable.load(Ordering::Acquire).checked_sub(1)
    }

    /// Stores which entries members are known to have acknowledged, and the last one that this member has applied. They share a
    /// value, and so a sync. Older versions ignore what follows the indexes.
    pub(crate) async fn save_witness(
        &self,
        known: &BTreeMap<u64, u64>,
        applied: Option<LogId>,
    ) -> io::Result<()> {
        let bytes = encode(&(known, applied))?;
        self.ask(|done| Job::Put { name: log_writer::WITNESS, bytes, done }).await
    }

    /// The queue of the log's writer. The reference does not keep the writer alive.
    pub(crate) fn writer(&self) -> WeakUnboundedSender<Job> {
        self.jobs.downgrade()
    }

    /// The entries from `first` on that are in memory.
    #[cfg(feature = "sim")]
    pub(crate) fn recent(&self, first: u64) -> Vec<Entry> {
        self.state.lock().cache.from(first)
    }

    async fn ask<T>(&self, job: impl FnOnce(oneshot::Sender<io::Result<T>>) -> Job) -> io::Result<T> {
        let (done, answer) = oneshot::channel();
        self.jobs.send(job(done)).map_err(|_| gone())?;
        answer.await.map_err(|_| gone())?
    }

    /// Measures the log on disk. `snapshot` is the last index that the snapshot covers; `kept` is how many
    /// bytes of the covered entries are kept.
    pub(crate) async fn weigh(&self, snapshot: u64, kept: u64) -> io::Result<LogSize> {
        self.ask(|done| Job::Weigh { snapshot, kept, done }).await
    }

    /// Reads the first entries of a range: from memory all of them, if the whole range is cached; otherwise
    /// from disk as many as fit into `most` bytes, but at least one.
    async fn read(&self, range: Range<u64>, most: u64) -> io::Result<Vec<Entry>> {
        if range.is_empty() {
            return Ok(Vec::new());
        }
        if let Some(entries) = self.state.lock().cache.get(range.clone()) {
            return Ok(entries);
        }
        let records = self.ask(|done| Job::Read { range, most, done }).await?;
        records.iter().map(|record| entry(record).map_err(io::Error::other)).collect()
    }

    /// Limits a range to the entries in the log.
    fn held(&self, range: &impl RangeBounds<u64>) -> Range<u64> {
        let state = self.state.lock();
        let next = state.last.map_or(0, |last| last.index() + 1);
        let start = match range.start_bound() {
            Bound::Included(&start) => start,
            Bound::Excluded(&start) => start.saturating_add(1),
            Bound::Unbounded => 0,
        };
        let end = match range.end_bound() {
            Bound::Included(&end) => end.saturating_add(1),
            Bound::Excluded(&end) => end,
            Bound::Unbounded => u64::MAX,
        };
        start.max(state.first)..end.min(next)
    }
}

impl RaftLogReader<TypeConfig> for LogStore {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> Result<Vec<Entry>, io::Error> {
        self.read(self.held(&range), u64::MAX).await
    }

    /// Reads piece by piece: after a start, the whole log may be applied again, and it may not fit into
    /// memory.
    async fn entries_stream<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> impl Stream<Item = Result<Entry, io::Error>> + OptionalSend {
        let pieces = stream::try_unfold((self.clone(), self.held(&range)), |(log, range)| async move {
            let entries = log.read(range.clone(), PIECE_BYTES).await?;
            let next = range.start + entries.len() as u64;
            Ok::<_, io::Error>((!entries.is_empty()).then_some((entries, (log, next..range.end))))
        });
        Box::pin(pieces.map_ok(|entries| stream::iter(entries.into_iter().map(Ok))).try_flatten())
    }

    async fn read_vote(&mut self) -> Result<Option<Vote>, io::Error> {
        Ok(self.vote())
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> Result<Vec<Entry>, io::Error> {
        // Cached entries are returned without this limit, but the whole cache is no larger than one message.
        self.read(self.held(&(start..end)), PIECE_BYTES).await
    }
}

impl RaftLogStorage<TypeConfig> for LogStore {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<TypeConfig>, io::Error> {
        let state = self.state.lock();
        Ok(LogState { last_purged_log_id: state.purged, last_log_id: state.last })
    }

    async fn get_log_reader(&mut self) -> Self::LogReader {
        self.clone()
    }

    /// Raft applies the log up to here at its start. So a manager that finds no quorum still knows its swarm, and whom to alert.
    async fn read_committed(&mut self) -> Result<Option<LogId>, io::Error> {
        let Some(applied) = self.state.lock().applied_before else { return Ok(None) };
        // An entry can be applied before it is on this member's own disk.
        let held = self.try_get_log_entries(applied.index()..=applied.index()).await?;
        Ok(held.first().map(|entry| entry.log_id()).filter(|id| *id == applied))
    }

    async fn save_vote(&mut self, vote: &Vote) -> Result<(), io::Error> {
        let bytes = encode(vote)?;
        self.ask(|done| Job::Put { name: log_writer::VOTE, bytes, done }).await?;
        self.state.lock().vote = Some(*vote);
        Ok(())
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<TypeConfig>) -> Result<(), io::Error>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let mut records = Vec::new();
        let mut state = self.state.lock();
        for entry in entries {
            records.push(Record { kind: ENTRY, index: entry.index(), payload: encode(&entry)? });
            if state.last.is_none_or(|last| last.index() < state.first) {
                state.first = entry.index();
            }
            state.last = Some(entry.log_id());
            state.cache.push(entry);
        }
        // Sent while the state is locked, so that jobs are queued in the order in which the state changed.
        self.jobs.send(Job::Append { records, done: callback }).map_err(|_| gone())
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> Result<(), io::Error> {
        let index = last.map(|last| last.index());
        {
            let mut state = self.state.lock();
            if state.last.map(|held| held.index()) <= index {
                return Ok(());
            }
            state.cache.truncate(index.map_or(0, |index| index + 1));
            state.last = last;
        }
        self.ask(|done| Job::Truncate { last: index, done }).await
    }

    async fn purge(&mut self, log_id: LogId) -> Result<(), io::Error> {
        let last = log_id.index();
        {
            let mut state = self.state.lock();
            if state.purged.is_some_and(|purged| purged.index() >= last) {
                return Ok(());
            }
            state.purged = Some(log_id);
            state.last = state.last.max(Some(log_id));
            state.first = state.first.max(last + 1);
            state.cache.purge(last);
        }
        let mark = encode(&log_id)?;
        self.ask(|done| Job::Purge { last, mark, done }).await
    }
}

/// The stored index that each member is known to have acknowledged, by member id.
pub(crate) fn read_witness(log: &SegmentedLog) -> Result<BTreeMap<u64, u64>, OpenError> {
    let known = log.read_meta(log_writer::WITNESS);
    Ok(known.map(|bytes| decode(bytes, "what members acknowledged")).transpose()?.unwrap_or_default())
}

/// None if an older version has stored the indexes.
fn read_applied(log: &SegmentedLog) -> Option<LogId> {
    let stored: (BTreeMap<u64, u64>, Option<LogId>) =
        postcard::from_bytes(log.read_meta(log_writer::WITNESS)?).ok()?;
    stored.1
}

pub(crate) fn read_vote(log: &SegmentedLog) -> Result<Option<Vote>, OpenError> {
    log.read_meta(log_writer::VOTE).map(|bytes| decode(bytes, "the vote")).transpose()
}

fn read_purged(log: &SegmentedLog) -> Result<Option<LogId>, OpenError> {
    log.read_meta(log_writer::PURGED).map(|bytes| decode(bytes, "the purge mark")).transpose()
}

/// The id of the last entry in the log, or of the last purged entry when the log is empty.
pub(crate) fn read_last(log: &SegmentedLog) -> Result<Option<LogId>, OpenError> {
    if log.first() >= log.next() {
        return read_purged(log);
    }
    let mut records = log.read(log.next() - 1..log.next())?;
    Ok(records.pop().map(|record| entry(&record)).transpose()?.map(|entry| entry.log_id()))
}

fn entry(record: &Record) -> Result<Entry, OpenError> {
    if record.kind != ENTRY {
        return Err(OpenError::Content { what: "an entry", cause: format!("record kind {}", record.kind) });
    }
    decode(&record.payload, "an entry")
}

pub(crate) fn encode<T: serde::Serialize>(value: &T) -> io::Result<Vec<u8>> {
    postcard::to_allocvec(value).map_err(io::Error::other)
}

fn decode<T: for<'de> serde::Deserialize<'de>>(bytes: &[u8], what: &'static str) -> Result<T, OpenError> {
    postcard::from_bytes(bytes).map_err(|error| OpenError::Content { what, cause: error.to_string() })
}

fn gone() -> io::Error {
    io::Error::other("the log's writer has ended")
}
