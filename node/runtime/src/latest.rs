//! A shared value that tasks can watch for changes.

use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::Notify;

/// A shared value of which only the latest version counts: a reader that waits may miss versions in between.
/// Waiting readers are woken in the order in which they began to wait. (tokio's `watch` wakes them in random
/// order, which the simulator could not reproduce.)
#[derive(Debug)]
pub struct Latest<T> {
    inner: Arc<Inner<T>>,
}

#[derive(Debug)]
struct Inner<T> {
    state: Mutex<(u64, T)>,
    changed: Notify,
}

impl<T> Clone for Latest<T> {
    fn clone(&self) -> Self {
        Self { inner: Arc::clone(&self.inner) }
    }
}

impl<T: Clone> Latest<T> {
    /// Starts with `value` as version 1.
    pub fn new(value: T) -> Self {
        Self { inner: Arc::new(Inner { state: Mutex::new((1, value)), changed: Notify::new() }) }
    }

    /// The current value.
    pub fn get(&self) -> T {
        self.inner.state.lock().1.clone()
    }

    /// Reads the current value without copying it.
    pub fn read<R>(&self, read: impl FnOnce(&T) -> R) -> R {
        read(&self.inner.state.lock().1)
    }

    /// The current value and its version.
    pub fn get_versioned(&self) -> (u64, T) {
        self.inner.state.lock().clone()
    }

    /// Replaces the value and wakes all waiting readers.
    pub fn set(&self, value: T) {
        self.update(|current| *current = value);
    }

    /// Changes the value in place and wakes all waiting readers.
    pub fn update(&self, change: impl FnOnce(&mut T)) {
        {
            let mut state = self.inner.state.lock();
            state.0 += 1;
            change(&mut state.1);
        }
        self.inner.changed.notify_waiters();
    }

    /// Waits for a version newer than `seen` and returns the version with its value. With 0 it returns at
    /// once.
    pub async fn changed(&self, seen: u64) -> (u64, T) {
        self.find(|state| (state.0 > seen).then(|| state.clone())).await
    }

    /// Waits until `fits` accepts the value, without copying it. `fits` runs while the value is locked.
    pub async fn until(&self, fits: impl Fn(&T) -> bool) {
        self.find(|state| fits(&state.1).then_some(())).await;
    }

    async fn find<R>(&self, look: impl Fn(&(u64, T)) -> Option<R>) -> R {
        loop {
            // Register before reading the value: otherwise a change between the read and the wait would be
            // missed.
            let mut notified = std::pin::pin!(self.inner.changed.notified());
            notified.as_mut().enable();
            if let Some(found) = look(&self.inner.state.lock()) {
                return found;
            }
            notified.await;
        }
    }

    /// Waits until `fits` accepts the value, and returns it.
    pub async fn wait_for(&self, mut fits: impl FnMut(&T) -> bool) -> T {
        let mut seen = 0;
        loop {
            let (version, value) = self.changed(seen).await;
            if fits(&value) {
                return value;
            }
            seen = version;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_change_between_two_waits_is_seen() {
        let latest = Latest::new(1);
        let (seen, first) = latest.changed(0).await;
        assert_eq!(first, 1);
        latest.set(2);
        latest.set(3);
        let (_, newest) = latest.changed(seen).await;
        assert_eq!(newest, 3);
        assert_eq!(latest.wait_for(|value| *value == 3).await, 3);
    }
}
