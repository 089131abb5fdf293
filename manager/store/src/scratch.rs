//! Collects changes on a view before they are written.

use std::collections::BTreeSet;
use std::sync::Arc;

use skep_model::{Change, ObjectKey, Transaction};

use crate::reads::View;
use crate::tables::Tables;

/// A view with changes applied on top. Planners work on it one after another, each seeing the decisions of
/// those before it. In the end all changes are written as one transaction.
#[derive(Clone, Debug)]
pub struct Scratch {
    base: View,
    tables: Arc<Tables>,
    touched: BTreeSet<ObjectKey>,
}

impl Scratch {
    /// Starts from this view, without changes.
    pub fn new(base: View) -> Self {
        let tables = Arc::clone(base.reading(&[]));
        Self { base, tables, touched: BTreeSet::new() }
    }

    /// The state including the changes so far. Objects keep the versions that they have in the base view.
    pub fn view(&self) -> View {
        self.base.showing(Arc::clone(&self.tables))
    }

    /// Applies changes.
    pub fn apply(&mut self, changes: impl IntoIterator<Item = Change>) {
        let tables = Arc::make_mut(&mut self.tables);
        let version = tables.version + 1;
        for change in changes {
            self.touched.insert(change.key());
            match change {
                Change::Create(object) | Change::Update(object) => {
                    tables.recent.note(&object, version);
                    tables.put(object);
                }
                Change::Remove { key, .. } => {
                    tables.get(key).into_iter().for_each(|object| tables.recent.note(&object, version));
                    tables.remove(key);
                }
            }
        }
    }

    /// How many of the objects in these changes have not been changed yet.
    pub fn untouched(&self, changes: &[Change]) -> usize {
        changes.iter().filter(|change| !self.touched.contains(&change.key())).count()
    }

    /// Number of changed objects.
    pub fn len(&self) -> usize {
        self.touched.len()
    }

    /// Whether nothing has been changed.
    pub fn is_empty(&self) -> bool {
        self.touched.is_empty()
    }

    /// The difference from the base view, with one change per object.
    pub fn into_transaction(self) -> Transaction {
        let changes =
            self.touched.iter().filter_map(|&key| match (self.base.get(key), self.tables.get(key)) {
                (None, Some(object)) => Some(Change::Create(object)),
                (Some(before), Some(after)) => {
                    (before != after).then(|| Change::Update(after.with_meta(*before.meta())))
                }
                (Some(before), None) => Some(Change::Remove { key, version: before.meta().version }),
                (None, None) => None,
            });
        Transaction { changes: changes.collect() }
    }
}
