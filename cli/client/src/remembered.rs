//! Spares round trips to a distant daemon: a command asks for what its steps will need in one call, and for each list only once.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use http::StatusCode;
use parking_lot::Mutex;
use skep_model::limits;
use skep_rest::BatchAnswer;

use crate::connection::refusal;
use crate::{Client, Failure, Query};

/// Answers by their paths.
#[derive(Debug, Default)]
pub(crate) struct RememberedAnswers {
    /// The daemon's description, and its lists of services, tasks and volumes.
    lists: Mutex<BTreeMap<String, Bytes>>,
    /// The others that were read ahead. Each is used once.
    ahead: Mutex<BTreeMap<String, (StatusCode, Bytes)>>,
}

impl Client {
    /// A client that asks only once for the daemon's description and for each list, until it changes anything. A caller that waits
    /// for those to change has to [`Self::forget`] them.
    #[must_use]
    pub fn remembering(&self) -> Self {
        let mut client = self.clone();
        client.remembered.get_or_insert_with(Arc::default);
        client
    }

    pub fn forget(&self) {
        if let Some(remembered) = &self.remembered {
            remembered.lists.lock().clear();
            // What a registry has said does not depend on the swarm.
            remembered.ahead.lock().retain(|path, _| path.starts_with("/distribution/"));
        }
    }

    /// Has a client that remembers ask for these paths together. What the daemon does not answer now is asked for when it is needed.
    ///
    /// # Errors
    /// If the daemon cannot be reached.
    pub async fn read_ahead(&self, mut paths: Vec<String>) -> Result<(), Failure> {
        let Some(remembered) = &self.remembered else { return Ok(()) };
        let mut seen = BTreeSet::new();
        paths.retain(|path| !remembered.has(path) && seen.insert(path.clone()));
        for some in paths.chunks(limits::BATCHED_READS_MAX) {
            let batch = some.iter().fold(Query::new("/batch"), |query, path| query.with("path", path));
            let answers: Vec<BatchAnswer> = match self.get(batch.as_str()).await {
                Err(Failure::Daemon { status: 400 | 404 | 414, .. }) => return Ok(()),
                answered => answered?,
            };
            self.remember(some, answers);
        }
        Ok(())
    }

    /// Keeps the answers to these paths, which have come with another call.
    pub fn remember(&self, paths: &[String], answers: Vec<BatchAnswer>) {
        let Some(remembered) = &self.remembered else { return };
        for (path, BatchAnswer { status, body }) in paths.iter().zip(answers) {
            if let Ok(status) = StatusCode::from_u16(status) {
                remembered.note_ahead(path, status, body.into());
            }
        }
    }
}

impl RememberedAnswers {
    pub(crate) fn take(&self, path: &str) -> Option<Result<Bytes, Failure>> {
        if let Some(list) = self.lists.lock().get(path) {
            return Some(Ok(list.clone()));
        }
        let (status, body) = self.ahead.lock().remove(path)?;
        Some(if status.is_success() { Ok(body) } else { Err(refusal(status, &body)) })
    }

    pub(crate) fn note(&self, path: &str, answer: &Bytes) {
        if is_list(path) {
            // A list with the services' status also answers the question without it.
            let paths = [path, path.trim_end_matches("&status=1")];
            self.lists.lock().extend(paths.map(|path| (path.to_owned(), answer.clone())));
        }
    }

    fn note_ahead(&self, path: &str, status: StatusCode, answer: Bytes) {
        if status.is_success() && is_list(path) {
            self.note(path, &answer);
        } else if status != StatusCode::SERVICE_UNAVAILABLE {
            self.ahead.lock().insert(path.to_owned(), (status, answer));
        }
    }

    fn has(&self, path: &str) -> bool {
        self.lists.lock().contains_key(path) || self.ahead.lock().contains_key(path)
    }
}

fn is_list(path: &str) -> bool {
    ["/info", "/swarm/volumes"].contains(&path)
        || path.starts_with("/services?")
        || path.starts_with("/tasks?")
}
