//! Tells somebody that the store's images or their names have changed.

use std::fmt;
use std::sync::OnceLock;

/// A function that is called after each change, if one was set.
#[derive(Default)]
pub(crate) struct ChangeListener(OnceLock<Box<dyn Fn() + Send + Sync>>);

impl ChangeListener {
    pub(crate) fn set(&self, listener: impl Fn() + Send + Sync + 'static) {
        // A later listener is ignored.
        let _ = self.0.set(Box::new(listener));
    }

    pub(crate) fn call(&self) {
        if let Some(listener) = self.0.get() {
            listener();
        }
    }
}

impl fmt::Debug for ChangeListener {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_tuple("ChangeListener").field(&self.0.get().is_some()).finish()
    }
}
