//! Spares round trips to a distant daemon, where several steps of a command ask the same questions.

use std::collections::BTreeMap;

use bytes::Bytes;
use parking_lot::Mutex;

/// The daemon's description and its lists of services, by their paths.
#[derive(Debug, Default)]
pub(crate) struct RememberedAnswers(Mutex<BTreeMap<String, Bytes>>);

impl RememberedAnswers {
    pub(crate) fn get(&self, path: &str) -> Option<Bytes> {
        self.0.lock().get(path).cloned()
    }

    pub(crate) fn note(&self, path: &str, answer: &Bytes) {
        if path == "/info" || path.starts_with("/services?") {
            self.0.lock().insert(path.to_owned(), answer.clone());
        }
    }

    pub(crate) fn forget(&self) {
        self.0.lock().clear();
    }
}
