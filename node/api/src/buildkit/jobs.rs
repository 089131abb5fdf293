//! What the calls of one build share. A client makes them at the same time, so any of them may come first.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use skep_runtime::Latest;
use tokio::sync::mpsc::{Receiver, Sender, channel};
use tonic::Status;

use super::messages::{Build, Progress};

/// How many builds one connection may have at a time.
const JOBS_MAX: usize = 1_024;
/// How much progress may wait for a slow client. Beyond that, the build waits.
const PROGRESS_WAITING: usize = 64;

/// The builds of one connection, by the references that the client gave them.
#[derive(Clone, Default)]
pub(super) struct Jobs(Arc<Mutex<BTreeMap<String, Arc<Job>>>>);

/// One build.
pub(super) struct Job {
    /// The request that began it.
    pub(super) request: Latest<Option<Arc<Build>>>,
    /// The id of the image that was built.
    pub(super) image: Latest<Option<String>>,
    /// Set when the client asks for nothing more, with its error.
    pub(super) returned: Latest<Option<Result<(), String>>>,
    sender: Mutex<Option<Sender<Progress>>>,
    receiver: Mutex<Option<Receiver<Progress>>>,
}

/// Ends a job's progress when it is dropped.
pub(super) struct ProgressGuard(pub(super) Arc<Job>);

impl Jobs {
    pub(super) fn get(&self, reference: &str) -> Result<Arc<Job>, Status> {
        let mut all = self.0.lock();
        if let Some(job) = all.get(reference) {
            return Ok(Arc::clone(job));
        }
        all.retain(|_, job| job.sender.lock().is_some() || job.receiver.lock().is_some());
        if all.len() >= JOBS_MAX {
            return Err(Status::resource_exhausted(format!(
                "a connection can have at most {JOBS_MAX} builds"
            )));
        }
        let (sender, receiver) = channel(PROGRESS_WAITING);
        let (request, image, returned) = (Latest::new(None), Latest::new(None), Latest::new(None));
        let job = Arc::new(Job {
            request,
            image,
            returned,
            sender: Some(sender).into(),
            receiver: Some(receiver).into(),
        });
        all.insert(reference.to_owned(), Arc::clone(&job));
        Ok(job)
    }
}

impl Job {
    /// Waits until the client has room for it.
    pub(super) async fn report(&self, progress: Progress) {
        let sender = self.sender.lock().clone();
        if let Some(sender) = sender {
            // Fails if the client no longer wants it.
            let _ = sender.send(progress).await;
        }
    }

    /// All progress, for one reader.
    pub(super) fn progress(&self) -> Result<Receiver<Progress>, Status> {
        self.receiver.lock().take().ok_or_else(|| Status::already_exists("the build's progress has a reader"))
    }
}

impl Drop for ProgressGuard {
    fn drop(&mut self) {
        self.0.sender.lock().take();
    }
}
