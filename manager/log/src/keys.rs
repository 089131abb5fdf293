//! The keys of one directory, and their rotation.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};

use parking_lot::RwLock;

use crate::key::Key;

/// The key for new files, and the older keys that existing files still need. Clones share the same keys.
/// Files refer to keys by number, so no two keys may have the same number.
#[derive(Clone)]
pub struct Keys {
    ring: Arc<RwLock<Ring>>,
    /// The format number that new files get. Never lower than that of any file read from the directory.
    format: Arc<AtomicU8>,
}

struct Ring {
    current: Key,
    older: Vec<Key>,
}

impl Keys {
    /// New files are sealed with `current`; the `older` keys open existing files.
    #[must_use]
    pub fn new(current: Key, older: Vec<Key>) -> Self {
        Self { ring: Arc::new(RwLock::new(Ring { current, older })), format: Arc::new(AtomicU8::new(1)) }
    }

    /// New files get at least this format number from now on, so that versions of Skep that do not know the
    /// format refuse to open them.
    pub fn raise_format(&self, format: u8) {
        self.format.fetch_max(format, Ordering::Relaxed);
    }

    /// The key for new files.
    #[must_use]
    pub fn current(&self) -> Key {
        self.ring.read().current.clone()
    }

    /// Uses `key` for new files from now on and keeps the previous key as an older one. When this returns,
    /// every file that was started with another key exists in its directory, so that [`crate::keys_in_use`]
    /// finds it. Does nothing when the current key has the same number.
    pub fn rotate(&self, key: Key) {
        let mut ring = self.ring.write();
        if ring.current.number() != key.number() {
            ring.older.retain(|old| old.number() != key.number());
            let before = std::mem::replace(&mut ring.current, key);
            ring.older.push(before);
        }
    }

    /// The key with this number.
    pub(crate) fn find(&self, number: u8) -> Option<Key> {
        let ring = self.ring.read();
        let mut keys = std::iter::once(&ring.current).chain(&ring.older);
        keys.find(|key| key.number() == number).cloned()
    }

    /// Creates a file with the current key and format. A rotation cannot happen between the choice of the key
    /// and the creation of the file.
    pub(crate) fn begin<T>(&self, create: impl FnOnce((&Key, u8)) -> T) -> T {
        let ring = self.ring.read();
        create((&ring.current, self.format.load(Ordering::Relaxed)))
    }
}

impl From<Key> for Keys {
    fn from(key: Key) -> Self {
        Self::new(key, Vec::new())
    }
}

impl fmt::Debug for Keys {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ring = self.ring.read();
        out.debug_struct("Keys").field("current", &ring.current).field("older", &ring.older).finish()
    }
}
