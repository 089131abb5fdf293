//! The comparison behind every description of a changed spec.

use std::collections::{BTreeMap, BTreeSet};

/// What differs under a key. None stands for a side that lacks the key.
pub(super) struct Difference<V> {
    pub(super) before: Option<V>,
    pub(super) after: Option<V>,
}

/// The keys that were added or removed, or have another value. If a side repeats a key, its last value counts.
pub(super) fn compare<K: Ord + Clone, V: PartialEq>(
    before: impl IntoIterator<Item = (K, V)>,
    after: impl IntoIterator<Item = (K, V)>,
) -> BTreeMap<K, Difference<V>> {
    let mut before = BTreeMap::from_iter(before);
    let mut after = BTreeMap::from_iter(after);
    let keys: BTreeSet<K> = before.keys().chain(after.keys()).cloned().collect();
    let mut found = BTreeMap::new();
    for key in keys {
        let difference = Difference { before: before.remove(&key), after: after.remove(&key) };
        if difference.before != difference.after {
            found.insert(key, difference);
        }
    }
    found
}
