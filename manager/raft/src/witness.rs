//! Remembers what members have acknowledged, to detect a disk that was emptied or restored to an older state.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Weak};
use std::time::Duration;

use openraft::async_runtime::WatchReceiver;
use openraft::type_config::TypeConfigExt;
use parking_lot::Mutex;
use tokio::sync::Notify;

use crate::error::OpenError;
use crate::log_store::LogStore;
use crate::metrics;
use crate::node::Inner;
use crate::snapshots::Snapshots;
use crate::types::TypeConfig;

/// How often the known indexes are stored if they have changed. After a restart of all managers at once, an
/// older disk is detected only if it lacks something that was stored in this way.
const KEEP_PERIOD: Duration = Duration::from_secs(10);

/// For each member, an index that the member acknowledged and that is committed. A correct member always has
/// at least the entries up to this index, because committed entries are never cut from a log. Every message
/// carries what its sender knows. So a member with an older disk learns of it before its vote or
/// acknowledgement counts, and others do not vote for it. Clones share the state.
#[derive(Clone)]
pub(crate) struct Witness {
    own: u64,
    log: LogStore,
    snapshots: Snapshots,
    state: Arc<Mutex<WitnessState>>,
    lost: Arc<Notify>,
}

#[derive(Debug, Default)]
struct WitnessState {
    known: BTreeMap<u64, u64>,
    /// The last term in which this member led. `matched` holds the indexes that members acknowledged since
    /// then, of which only those up to `committed` are committed.
    term: u64,
    matched: BTreeMap<u64, u64>,
    committed: u64,
    /// Members that were removed. What delayed messages say about them is ignored.
    removed: BTreeSet<u64>,
    /// The index that this member had acknowledged, set once it is known that its disk does not have it.
    lost: Option<u64>,
}

impl WitnessState {
    /// Adds the committed part of what this leader knows to what is told to other members.
    fn settle(&mut self) {
        for (id, matched) in &self.matched {
            let index = (*matched).min(self.committed);
            raise(&mut self.known, *id, index);
        }
        self.known.retain(|id, _| !self.removed.contains(id));
    }
}

impl Witness {
    /// Starts with the indexes that were stored earlier.
    pub(crate) fn new(own: u64, log: LogStore, snapshots: Snapshots, known: BTreeMap<u64, u64>) -> Self {
        let state = WitnessState { known, ..WitnessState::default() };
        Self { own, log, snapshots, state: Arc::new(Mutex::new(state)), lost: Arc::default() }
    }

    /// The last index that this member has, in its log or its snapshot.
    pub(crate) fn held(&self) -> u64 {
        self.log.last().max(self.snapshots.covers()).unwrap_or_default()
    }

    /// The acknowledged index of each member, to be sent to other members.
    pub(crate) fn known(&self) -> BTreeMap<u64, u64> {
        let mut state = self.state.lock();
        state.settle();
        state.known.clone()
    }

    /// Notes that this member leads in `term`, and that entries up to `committed` are committed.
    pub(crate) fn leads(&self, term: u64, committed: Option<u64>) {
        let durable = self.log.durable();
        let mut state = self.state.lock();
        if term < state.term {
            // This is a delayed message from an earlier term in which this member led.
            return;
        }
        if state.term != term {
            // These indexes are of an earlier term. Since then, members may have cut entries that were not
            // committed.
            state.matched.clear();
            (state.term, state.committed) = (term, 0);
        }
        state.committed = state.committed.max(committed.unwrap_or_default());
        if let Some(durable) = durable {
            raise(&mut state.matched, self.own, durable);
        }
    }

    /// Notes that a member acknowledged entries up to `index` while this member led in `term`.
    pub(crate) fn acknowledged(&self, term: u64, id: u64, index: u64) {
        let mut state = self.state.lock();
        if state.term == term {
            raise(&mut state.matched, id, index);
        }
    }

    /// Adds what another member knows. `held` is the last index that the sender has. If the sender is known
    /// to have acknowledged a higher index, that index is returned.
    pub(crate) fn hear(&self, from: u64, held: u64, known: &BTreeMap<u64, u64>) -> Option<u64> {
        let mut state = self.state.lock();
        for (id, index) in known {
            raise(&mut state.known, *id, *index);
        }
        let (own, others) = (state.known.get(&self.own).copied(), state.known.get(&from).copied());
        drop(state);
        self.check(own.unwrap_or_default());
        others.filter(|acknowledged| *acknowledged > held)
    }

    /// Forgets members that were removed.
    fn retain(&self, members: &BTreeSet<u64>) {
        let mut state = self.state.lock();
        state.removed.retain(|id| !members.contains(id));
        let removed: Vec<u64> = state.known.keys().copied().filter(|id| !members.contains(id)).collect();
        state.removed.extend(removed);
    }

    /// Checks, when the node is opened, that this member still has everything that it is known to have
    /// acknowledged.
    ///
    /// # Errors
    /// [`OpenError::Older`] when the log ends before that.
    pub(crate) fn check_own(&self) -> Result<(), OpenError> {
        let acknowledged = self.state.lock().known.get(&self.own).copied().unwrap_or_default();
        let held = self.held();
        if acknowledged <= held { Ok(()) } else { Err(OpenError::Older { held, acknowledged }) }
    }

    /// Checks that this member still has the entry at `index`, which it is known to have acknowledged.
    pub(crate) fn check(&self, index: u64) {
        let held = self.held();
        if index <= held {
            return;
        }
        let first = self.state.lock().lost.replace(index).is_none();
        if first {
            tracing::error!(
                acknowledged = index,
                held,
                "this manager's disk lost entries that the manager had acknowledged: it was emptied or restored to an \
                 earlier state; the manager does not vote any more"
            );
        }
        self.lost.notify_waiters();
    }

    /// The index that this member had acknowledged, if its disk no longer has it.
    pub(crate) fn lost(&self) -> Option<u64> {
        self.state.lock().lost
    }

    /// Waits until it is known that this member's disk lost acknowledged entries. Returns the acknowledged
    /// index.
    pub(crate) async fn lose(&self) -> u64 {
        loop {
            // Registered before the check, otherwise a change in between would be missed.
            let mut lost = std::pin::pin!(self.lost.notified());
            lost.as_mut().enable();
            if let Some(index) = self.lost() {
                return index;
            }
            lost.await;
        }
    }
}

fn raise(map: &mut BTreeMap<u64, u64>, id: u64, index: u64) {
    let known = map.entry(id).or_default();
    *known = index.max(*known);
}

/// Starts the task that stores the known indexes from time to time. It ends with the node.
pub(crate) fn keep(node: Weak<Inner>) {
    drop(TypeConfig::spawn(async move {
        let (mut kept, mut kept_applied) = (BTreeMap::new(), None);
        loop {
            TypeConfig::sleep(KEEP_PERIOD).await;
            let Some(inner) = node.upgrade() else { return };
            inner.witness().retain(&metrics::read(inner.raft()).members.into_keys().collect());
            let known = inner.witness().known();
            let applied = inner.raft().metrics().borrow_watched().last_applied;
            if (known == kept && applied == kept_applied) || known.len() < 2 {
                continue;
            }
            match inner.log().save_witness(&known, applied).await {
                Ok(()) => (kept, kept_applied) = (known, applied),
                Err(error) => tracing::debug!(%error, "the acknowledged indexes could not be stored"),
            }
        }
    }));
}
