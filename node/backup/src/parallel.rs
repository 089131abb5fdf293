//! Spreads jobs over a few threads.

use std::sync::{Arc, OnceLock, mpsc};
use std::thread;

use parking_lot::Mutex;

use crate::{Error, Result};

/// Enough to keep two cores busy while one thread waits for the target. Each may hold a pack and its copy.
const THREADS: usize = 3;

/// Hands a job to a thread, and waits while all are busy. Fails once any job has failed.
pub(crate) type Submit<'a, J> = &'a dyn Fn(J) -> Result<()>;

/// Runs `feed` on this thread, and `work` on others for each job that it submits. Returns the first error of either.
/// Each of those threads has its own `Buffers`.
pub(crate) fn pipeline<Buffers: Default, J: Send, R>(
    work: impl Fn(&mut Buffers, J) -> Result<()> + Sync,
    feed: impl FnOnce(Submit<'_, J>) -> Result<R>,
) -> Result<R> {
    let failure = OnceLock::new();
    let check = || failure.get().cloned().map_or(Ok(()), Err);
    let note = |error: &Error| drop(failure.set(error.clone()));
    let fed = thread::scope(|scope| {
        let (sender, receiver) = mpsc::sync_channel(1);
        // Only the threads keep the receiver, so that submitting fails if they are all gone.
        for receiver in std::iter::repeat_n(Arc::new(Mutex::new(receiver)), THREADS) {
            let (work, check, note) = (&work, &check, &note);
            let run = move || {
                let mut buffers = Buffers::default();
                for job in std::iter::from_fn(|| receiver.lock().recv().ok()) {
                    if let Err(error) = check().and_then(|()| work(&mut buffers, job)) {
                        note(&error);
                    }
                }
            };
            thread::Builder::new().name("backup".into()).spawn_scoped(scope, run).map_err(no_thread)?;
        }
        let submit = |job| check().and_then(|()| sender.send(job).map_err(Error::other));
        feed(&submit).inspect_err(note)
    });
    check().and(fed)
}

pub(crate) fn each<J: Send>(
    jobs: impl IntoIterator<Item = J>,
    work: impl Fn(J) -> Result<()> + Sync,
) -> Result<()> {
    pipeline(|(): &mut (), job| work(job), |submit| jobs.into_iter().try_for_each(submit))
}

/// The results, in any order.
pub(crate) fn map<J: Send, R: Send>(
    jobs: impl IntoIterator<Item = J>,
    work: impl Fn(J) -> Result<R> + Sync,
) -> Result<Vec<R>> {
    let results = Mutex::new(Vec::new());
    each(jobs, |job| work(job).map(|result| results.lock().push(result)))?;
    Ok(results.into_inner())
}

pub(crate) fn no_thread(error: std::io::Error) -> Error {
    Error::local("start", "a thread", error)
}
