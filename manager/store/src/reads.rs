//! Records what a decision reads, so that its write is refused if any of it has changed by then.
//!
//! This makes writes serializable. Nobody lists what a decision depends on: a view gives out its tables only to a query
//! that says what it reads, and notes that.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use parking_lot::{Mutex, MutexGuard};
use skep_model::{Kind, ObjectKey, Transaction};

use crate::mark::mark;
use crate::tables::Tables;

/// The state at one point in time. Taking and cloning a view is cheap.
#[derive(Clone, Debug)]
pub struct View {
    tables: Arc<Tables>,
    /// Only in views on which a write is decided.
    notes: Option<Arc<ReadLog>>,
}

/// What a decision has read, apart from the objects that it writes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Reads {
    /// One bit for each kind of which all objects were read.
    pub kinds: u32,
    /// Single objects, which need not exist.
    pub objects: Vec<ObjectKey>,
    /// Names that were looked up.
    pub names: Vec<(Kind, String)>,
    /// The sum of the marks of all these.
    pub digest: u64,
}

#[derive(Debug, Default)]
struct ReadLog {
    kinds: AtomicU32,
    single: Mutex<PointReads>,
}

#[derive(Debug, Default)]
struct PointReads {
    objects: BTreeSet<ObjectKey>,
    names: BTreeSet<(Kind, String)>,
}

fn bit(kind: Kind) -> u32 {
    1 << kind as u32
}

impl Reads {
    /// Whether all that was read is the same in these tables.
    pub(crate) fn hold_in(&self, tables: &Tables) -> bool {
        self.digest == self.digest_in(tables)
    }

    fn digest_in(&self, tables: &Tables) -> u64 {
        let kinds = Kind::ALL.iter().filter(|kind| self.kinds & bit(**kind) != 0);
        let named = self.names.iter().filter_map(|(kind, name)| tables.indexes.named(*kind, name));
        let single = self.objects.iter().copied().chain(named).filter_map(|key| tables.get(key));
        let marks = kinds.map(|kind| tables.marks[*kind as usize]).chain(single.map(|object| mark(&object)));
        marks.fold(0, u64::wrapping_add)
    }
}

impl View {
    pub(crate) fn new(tables: Arc<Tables>) -> Self {
        Self { tables, notes: None }
    }

    /// The same view, which notes from now on what is read from it and its clones.
    pub(crate) fn noting(self) -> Self {
        Self { notes: Some(Arc::default()), ..self }
    }

    /// A view of other tables, whose reads count as reads of this one.
    pub(crate) fn showing(&self, tables: Arc<Tables>) -> Self {
        Self { tables, notes: self.notes.clone() }
    }

    /// The tables, for a query that may depend on any object of these kinds.
    pub(crate) fn reading(&self, kinds: &[Kind]) -> &Arc<Tables> {
        if let Some(notes) = &self.notes {
            let bits = kinds.iter().fold(0, |bits, kind| bits | bit(*kind));
            if notes.kinds.load(Ordering::Relaxed) & bits != bits {
                notes.kinds.fetch_or(bits, Ordering::Relaxed);
            }
        }
        &self.tables
    }

    /// The tables, for a query that depends on this object alone.
    pub(crate) fn reading_one(&self, key: ObjectKey) -> &Tables {
        if let Some(mut single) = self.single(key.kind()) {
            single.objects.insert(key);
        }
        &self.tables
    }

    /// The object of this kind with this unique name.
    pub(crate) fn named(&self, kind: Kind, name: &str) -> Option<ObjectKey> {
        if let Some(mut single) = self.single(kind) {
            single.names.insert((kind, name.to_owned()));
        }
        self.tables.indexes.named(kind, name)
    }

    /// What was read to decide this transaction. The versions of what it writes are checked anyway.
    pub(crate) fn reads(&self, transaction: &Transaction) -> Reads {
        let Some(notes) = &self.notes else { return Reads::default() };
        let kinds = notes.kinds.load(Ordering::Relaxed);
        let PointReads { mut objects, names } = std::mem::take(&mut *notes.single.lock());
        for change in &transaction.changes {
            objects.remove(&change.key());
        }
        let objects = objects.into_iter().filter(|key| kinds & bit(key.kind()) == 0).collect();
        let names = names.into_iter().filter(|name| kinds & bit(name.0) == 0).collect();
        let reads = Reads { kinds, objects, names, digest: 0 };
        Reads { digest: reads.digest_in(&self.tables), ..reads }
    }

    /// The place to note a single read; none if there is no need.
    fn single(&self, kind: Kind) -> Option<MutexGuard<'_, PointReads>> {
        self.notes
            .as_ref()
            .filter(|notes| notes.kinds.load(Ordering::Relaxed) & bit(kind) == 0)
            .map(|notes| notes.single.lock())
    }
}

impl ReadLog {}
