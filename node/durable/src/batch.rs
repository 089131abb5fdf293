//! Several changes to one tree that are applied together or not at all.

use std::collections::BTreeMap;

/// Changes for [`crate::Tree::apply`]. Of several changes to one key, the last counts.
#[derive(Debug, Default)]
pub struct Batch {
    /// The new value of each key; none to remove it.
    pub(crate) changes: BTreeMap<Vec<u8>, Option<Vec<u8>>>,
}

impl Batch {
    /// Creates an empty batch.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Stores a value of any size under a key.
    pub fn put(&mut self, key: &[u8], value: &[u8]) {
        self.changes.insert(key.to_vec(), Some(value.to_vec()));
    }

    /// Removes a key. A missing key is no error.
    pub fn remove(&mut self, key: &[u8]) {
        self.changes.insert(key.to_vec(), None);
    }

    /// Whether the batch contains no changes.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.changes.is_empty()
    }

    /// Total length of all keys and values.
    pub(crate) fn bytes(&self) -> usize {
        self.changes.iter().map(|(key, value)| key.len() + value.as_ref().map_or(0, Vec::len)).sum()
    }
}
