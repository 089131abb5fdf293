//! One tree of the database: keys and their values.

use std::sync::Arc;

use crate::batch::Batch;
use crate::commit::OpenDatabase;
use crate::error::Error;
use crate::pieces;

/// A key with its value.
pub type Pair = (Vec<u8>, Vec<u8>);

/// A set of keys in byte order, with their values. Every write that returned `Ok` is durable.
#[derive(Clone)]
pub struct Tree {
    store: Arc<OpenDatabase>,
    name: Arc<str>,
}

impl std::fmt::Debug for Tree {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Tree").field("name", &self.name).finish_non_exhaustive()
    }
}

impl Tree {
    pub(crate) fn new(store: Arc<OpenDatabase>, name: &str) -> Self {
        Self { store, name: name.into() }
    }

    /// The value of a key. This may be a value that another thread is just storing and that is not durable
    /// yet.
    ///
    /// # Errors
    /// When sled cannot read its files.
    pub fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, Error> {
        self.store
            .read(&self.name, |tree| tree.get(key)?.map(|first| pieces::whole(tree, key, &first)).transpose())
    }

    /// Stores a value of any size under a key.
    ///
    /// # Errors
    /// On a full disk nothing is written, and later writes may succeed. After any other error the database
    /// refuses all writes until it is opened again.
    pub fn put(&self, key: &[u8], value: &[u8]) -> Result<(), Error> {
        self.store.write(&self.name, key.len() + value.len(), |tree| change(tree, [(key, Some(value))]))
    }

    /// Removes a key. Returns whether it existed.
    ///
    /// # Errors
    /// As for [`Tree::put`].
    pub fn remove(&self, key: &[u8]) -> Result<bool, Error> {
        self.store.write(&self.name, key.len(), |tree| {
            let existed = tree.contains_key(key)?;
            change(tree, [(key, None)]).map(|()| existed)
        })
    }

    /// Applies all changes of a batch, or none of them.
    ///
    /// # Errors
    /// As for [`Tree::put`].
    pub fn apply(&self, batch: Batch) -> Result<(), Error> {
        if batch.is_empty() {
            return Ok(());
        }
        let changes = batch.changes.iter().map(|(key, value)| (key.as_slice(), value.as_deref()));
        self.store.write(&self.name, batch.bytes(), |tree| change(tree, changes))
    }

    /// All pairs, in the order of their keys.
    ///
    /// # Errors
    /// When sled cannot read its files.
    pub fn iter(&self) -> Result<Vec<Pair>, Error> {
        self.scan_prefix(&[])
    }

    /// All pairs whose key starts with `prefix`, in the order of their keys.
    ///
    /// # Errors
    /// When sled cannot read its files.
    pub fn scan_prefix(&self, prefix: &[u8]) -> Result<Vec<Pair>, Error> {
        self.store.read(&self.name, |tree| {
            let mut pairs = Vec::new();
            for pair in tree.scan_prefix(prefix) {
                let (key, first) = pair?;
                if !pieces::is_piece(&key) {
                    pairs.push((key.to_vec(), pieces::whole(tree, &key, &first)?));
                }
            }
            Ok(pairs)
        })
    }
}

fn change<'a>(
    tree: &sled::Tree,
    changes: impl IntoIterator<Item = (&'a [u8], Option<&'a [u8]>)>,
) -> sled::Result<()> {
    let mut batch = sled::Batch::default();
    for (key, value) in changes {
        pieces::change(tree, &mut batch, key, value)?;
    }
    tree.apply_batch(batch)
}
