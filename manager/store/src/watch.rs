//! Delivers all changes, commit by commit, to watchers that must not miss any.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use parking_lot::Mutex;
use skep_model::{Object, ObjectKey};
use skep_runtime::Latest;
use thiserror::Error;

/// Maximum number of commits that are kept for slow watchers.
const COMMITS_KEPT: usize = 10_000;

/// The effect of one change.
#[derive(Clone, Debug, PartialEq)]
pub struct Event {
    /// The object.
    pub key: ObjectKey,
    /// The object before the change; none if it was created.
    pub before: Option<Object>,
    /// The object after the change; none if it was removed.
    pub after: Option<Object>,
}

/// One applied transaction.
#[derive(Clone, Debug, PartialEq)]
pub struct Commit {
    /// The store's version after the transaction.
    pub version: u64,
    /// Its changes, in order.
    pub events: Vec<Event>,
}

/// The watcher is so far behind that it has missed commits. It must read the whole state again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[error("the watcher is too far behind; read the state again")]
pub struct WatcherBehind;

/// The latest commits, and a signal for new ones.
#[derive(Debug)]
pub(crate) struct CommitChannel {
    commits: Mutex<Ring>,
    version: Latest<u64>,
}

#[derive(Debug, Default)]
struct Ring {
    commits: VecDeque<Arc<Commit>>,
    /// Commits up to this version are not in the ring.
    dropped_to: u64,
    /// The last version that each watcher has seen. Commits that all watchers have seen are dropped, because
    /// they hold old versions of objects in memory.
    seen: BTreeMap<u64, u64>,
    watchers: u64,
}

impl Ring {
    fn tidy(&mut self) {
        let needed = self.seen.values().min().copied().unwrap_or(u64::MAX);
        while let Some(oldest) = self.commits.front().map(|commit| commit.version)
            && (oldest <= needed || self.commits.len() > COMMITS_KEPT)
        {
            self.commits.pop_front();
            self.dropped_to = oldest;
        }
    }
}

impl CommitChannel {
    pub(crate) fn new() -> Self {
        Self { commits: Mutex::default(), version: Latest::new(0) }
    }

    pub(crate) fn version(&self) -> &Latest<u64> {
        &self.version
    }

    pub(crate) fn publish(&self, commits: Vec<Commit>) {
        let Some(version) = commits.last().map(|commit| commit.version) else { return };
        {
            let mut ring = self.commits.lock();
            ring.commits.extend(commits.into_iter().map(Arc::new));
            ring.tidy();
        }
        self.version.set(version);
    }

    /// Called when the whole state was replaced. Watchers must read it again.
    pub(crate) fn restart(&self, version: u64) {
        {
            let mut ring = self.commits.lock();
            ring.commits.clear();
            ring.dropped_to = version;
        }
        self.version.set(version);
    }

    fn register(&self, seen: u64) -> u64 {
        let mut ring = self.commits.lock();
        ring.watchers += 1;
        let id = ring.watchers;
        ring.seen.insert(id, seen);
        id
    }

    fn leave(&self, id: u64) {
        let mut ring = self.commits.lock();
        ring.seen.remove(&id);
        ring.tidy();
    }

    fn after(&self, id: u64, seen: u64) -> Result<Option<Arc<Commit>>, WatcherBehind> {
        let mut ring = self.commits.lock();
        ring.seen.insert(id, seen);
        if seen < ring.dropped_to {
            return Err(WatcherBehind);
        }
        let position = ring.commits.partition_point(|commit| commit.version <= seen);
        Ok(ring.commits.get(position).cloned())
    }
}

/// Reads all commits in order.
#[derive(Debug)]
pub struct Watch {
    hub: Arc<CommitChannel>,
    id: u64,
    seen: u64,
}

impl Drop for Watch {
    fn drop(&mut self) {
        self.hub.leave(self.id);
    }
}

impl Watch {
    pub(crate) fn new(hub: Arc<CommitChannel>, seen: u64) -> Self {
        let id = hub.register(seen);
        Self { hub, id, seen }
    }

    /// Waits for the next commit.
    ///
    /// # Errors
    /// If this watcher has missed commits.
    pub async fn next(&mut self) -> Result<Arc<Commit>, WatcherBehind> {
        let mut signal = 0;
        loop {
            if let Some(commit) = self.ready()? {
                return Ok(commit);
            }
            signal = self.hub.version.changed(signal).await.0;
        }
    }

    /// The next commit, if there already is one.
    ///
    /// # Errors
    /// If this watcher has missed commits.
    pub fn ready(&mut self) -> Result<Option<Arc<Commit>>, WatcherBehind> {
        let commit = self.hub.after(self.id, self.seen)?;
        self.seen = commit.as_ref().map_or(self.seen, |commit| commit.version);
        Ok(commit)
    }

    /// The version of the last commit read.
    pub fn seen(&self) -> u64 {
        self.seen
    }
}
