//! Spares round trips to a distant daemon, where several steps of a command ask the same questions.

use std::collections::BTreeMap;

use bytes::Bytes;
use parking_lot::Mutex;

/// The daemon's description and its lists of services, tasks and volumes, by their paths.
#[derive(Debug, Default)]
pub(crate) struct RememberedAnswers(Mutex<BTreeMap<String, Bytes>>);

impl RememberedAnswers {
    pub(crate) fn get(&self, path: &str) -> Option<Bytes> {
        self.0.lock().get(path).cloned()
    }

    pub(crate) fn note(&self, path: &str, answer: &Bytes) {
        if ["/info", "/swarm/volumes"].contains(&path)
            || path.starts_with("/services?")
            || path.starts_with("/tasks?")
        {
            // A list with the services' status also answers the question without it.
            let paths = [path, path.trim_end_matches("&status=1")];
            self.0.lock().extend(paths.map(|path| (path.to_owned(), answer.clone())));
        }
    }

    pub(crate) fn forget(&self) {
        self.0.lock().clear();
    }
}
