//! The store: one replica of the cluster's state.

use std::sync::Arc;

use arc_swap::ArcSwap;
use parking_lot::Mutex;
use skep_model::{Object, Subnet, Timestamp, Transaction};
use skep_runtime::Latest;
use tokio::sync::RwLock;

use crate::apply;
use crate::proposer::Command;
use crate::reads::View;
use crate::refused::Refused;
use crate::tables::Tables;
use crate::watch::{Commit, CommitChannel, Watch};

/// One replica of the cluster's state.
#[derive(Debug)]
pub struct Store {
    tables: ArcSwap<Tables>,
    /// Held while changes are applied. Readers never wait for it.
    writer: Mutex<()>,
    hub: Arc<CommitChannel>,
    /// Writes of this manager share it, unless one needs to be alone ([`crate::Turn`]).
    pub(crate) turns: Arc<RwLock<()>>,
}

impl Default for Store {
    fn default() -> Self {
        Self {
            tables: ArcSwap::default(),
            writer: Mutex::default(),
            hub: Arc::new(CommitChannel::new()),
            turns: Arc::default(),
        }
    }
}

impl Store {
    /// The current state. This is cheap, and the returned view never changes.
    pub fn view(&self) -> View {
        View::new(self.tables.load_full())
    }

    /// The version of the latest commit, for waiting on changes.
    pub fn version(&self) -> &Latest<u64> {
        self.hub.version()
    }

    /// Returns all commits after `version`. Commits are only kept while a watcher needs them; if some are
    /// gone, the watch returns [`crate::WatcherBehind`].
    pub fn watch(&self, version: u64) -> Watch {
        Watch::new(Arc::clone(&self.hub), version)
    }

    /// Applies a replicated transaction. `index` is its position in the log, and `at` the time at its
    /// proposer.
    ///
    /// # Errors
    /// If it does not fit the state. Then only the version advances.
    pub fn apply(&self, index: u64, at: Timestamp, transaction: Transaction) -> Result<(), Refused> {
        self.apply_all([(index, Command { at, transaction, ..Command::default() })]).into_iter().collect()
    }

    /// Applies commands in order, each with its position in the log, and returns their results. Readers see all
    /// of them at once, so the tables are copied once and not for each.
    pub fn apply_all(&self, commands: impl IntoIterator<Item = (u64, Command)>) -> Vec<Result<(), Refused>> {
        let _writing = self.writer.lock();
        let mut tables = Tables::clone(&self.tables.load());
        let applied = commands.into_iter().map(|(version, command)| {
            let result = match command.reads.hold_in(&tables) {
                true => apply::apply(&mut tables, version, command.at, command.transaction),
                false => Err(Refused::Outdated),
            };
            tables.version = version;
            match result {
                Ok(events) => (Commit { version, events }, Ok(())),
                Err(refused) => (Commit { version, events: Vec::new() }, Err(refused)),
            }
        });
        let (commits, results) = applied.unzip();
        self.tables.store(Arc::new(tables));
        self.hub.publish(commits);
        results
    }

    /// Another store with the same state, for tests that try several futures of it.
    #[cfg(feature = "testing")]
    #[must_use]
    pub fn fork(&self) -> Self {
        let fork = Self::default();
        fork.tables.store(self.tables.load_full());
        fork.hub.restart(self.view().version());
        fork
    }

    /// Replaces the whole state with a snapshot: its objects, and the recently released addresses
    /// ([`View::resting`]).
    pub fn restore(
        &self,
        version: u64,
        objects: impl IntoIterator<Item = Object>,
        resting: impl IntoIterator<Item = (Subnet, Timestamp)>,
    ) {
        let _writing = self.writer.lock();
        let mut tables = Tables::of(version, objects);
        for (range, at) in resting {
            tables.resting.rest(range, at);
        }
        self.tables.store(Arc::new(tables));
        self.hub.restart(version);
    }
}
