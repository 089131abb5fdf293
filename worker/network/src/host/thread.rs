//! The thread that owns a [`Host`] and makes all changes, one after the other.

use std::sync::Arc;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread::{Builder, JoinHandle};
use std::time::{Duration, Instant};

use tokio::sync::{Semaphore, oneshot};

use super::Host;
use crate::{NetworkError, Result};

/// How often the host checks its routes to other nodes.
const CARE_PERIOD: Duration = Duration::from_secs(5);

/// Delay before stale flows are deleted, to collect more of them. For each search the kernel reads its whole
/// connection table, which takes some milliseconds; changes that arrive together should not each wait for
/// that. The delay must be shorter than the time until a manager hears that this node has applied a table and
/// then stops an old task.
const STALE_PERIOD: Duration = Duration::from_millis(5);

/// Most jobs that wait for the thread.
const JOBS_MAX: usize = 4096;

type Job = Box<dyn FnOnce(&mut Host) + Send>;

/// Sends work to the thread. When this is dropped, the thread finishes and is waited for.
#[derive(Debug)]
pub(crate) struct HostThread {
    jobs: Option<mpsc::Sender<Job>>,
    /// A permit for each job that may still be queued. Callers wait for one without blocking their thread.
    room: Arc<Semaphore>,
    thread: Option<JoinHandle<()>>,
}

impl HostThread {
    /// Starts the thread in the caller's network namespace; `open` runs on it.
    pub(crate) async fn start<F>(open: F) -> Result<Self>
    where
        F: FnOnce() -> Result<Host> + Send + 'static,
    {
        let (jobs, inbox) = mpsc::channel::<Job>();
        let (sender, receiver) = oneshot::channel();
        let work = move || {
            let mut host = match open() {
                Ok(host) => {
                    let _ = sender.send(Ok(()));
                    host
                }
                Err(error) => {
                    let _ = sender.send(Err(error));
                    return;
                }
            };
            work_off(&mut host, &inbox);
        };
        let thread = Builder::new()
            .name("skep-network".into())
            .spawn(work)
            .map_err(|source| NetworkError::Namespace { source })?;
        receiver.await.map_err(|_| NetworkError::Closed)??;
        Ok(Self { jobs: Some(jobs), room: Arc::new(Semaphore::new(JOBS_MAX)), thread: Some(thread) })
    }

    /// Runs `work` on the thread.
    pub(crate) async fn call<T, F>(&self, work: F) -> Result<T>
    where
        T: Send + 'static,
        F: FnOnce(&mut Host) -> Result<T> + Send + 'static,
    {
        let (sender, receiver) = oneshot::channel();
        let place = Arc::clone(&self.room).acquire_owned().await.map_err(|_| NetworkError::Closed)?;
        let job: Job = Box::new(move |host| {
            drop(place);
            // The caller may be gone; the work is done anyway.
            let _ = sender.send(work(host));
        });
        let jobs = self.jobs.as_ref().ok_or(NetworkError::Closed)?;
        jobs.send(job).map_err(|_| NetworkError::Closed)?;
        receiver.await.map_err(|_| NetworkError::Closed)?
    }

    /// Has the thread run `work`, without waiting for it. The work is dropped if the queue is full.
    pub(crate) fn post(&self, work: impl FnOnce(&mut Host) + Send + 'static) {
        if let (Some(jobs), Ok(place)) = (&self.jobs, Arc::clone(&self.room).try_acquire_owned()) {
            // If the thread has ended, there is nothing to do.
            let _ = jobs.send(Box::new(move |host| {
                drop(place);
                work(host);
            }));
        }
    }
}

/// Runs the jobs that arrive, and periodic work between them, until the sender is dropped.
fn work_off(host: &mut Host, inbox: &mpsc::Receiver<Job>) {
    let mut next = Instant::now() + CARE_PERIOD;
    let mut forget = None;
    loop {
        next = host.care_due().map_or(next, |due| due.min(next));
        let care = host.needs_care().then_some(next);
        let due = care
            .into_iter()
            .chain(forget)
            .chain(host.awaited_ports.due())
            .fold(host.audits.due(), Instant::min);
        match inbox.recv_timeout(due.saturating_duration_since(Instant::now())) {
            Ok(job) => job(host),
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => return,
        }
        if host.awaited_ports.has_free_port()
            && let Err(error) = host.refresh_ports()
        {
            tracing::warn!(%error, "cannot publish a port that has become free");
        }
        let due = host.has_stale().then(|| forget.unwrap_or_else(|| Instant::now() + STALE_PERIOD));
        forget = due.filter(|due| Instant::now() < *due);
        if due.is_some() && forget.is_none() {
            host.forget_stale();
        }
        if Instant::now() >= next {
            host.tend();
            next = Instant::now() + CARE_PERIOD;
        }
        if host.audits.is_due() {
            let began = Instant::now();
            host.look_after();
            host.audits.done(began);
        }
    }
}

impl Drop for HostThread {
    fn drop(&mut self) {
        self.jobs = None;
        if let Some(thread) = self.thread.take()
            && thread.join().is_err()
        {
            tracing::error!("the network thread panicked");
        }
    }
}
