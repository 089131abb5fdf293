//! Runs blocking work on tokio's threads for it.

use std::future::Future;

use tokio::task::JoinHandle;

use crate::task::{AnyOutput, Lost, output};

/// Starts blocking work at once. It goes on if the returned future is dropped.
///
/// Unlike tokio's `spawn_blocking`, this does not compile the code that runs a task again for each closure.
///
/// # Errors
/// When the work panicked or the runtime shut down.
pub fn spawn_blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> impl Future<Output = Result<T, Lost>> + Send + 'static {
    finished(start(Box::new(move || Box::new(work()))))
}

fn start(work: Box<dyn FnOnce() -> AnyOutput + Send>) -> JoinHandle<AnyOutput> {
    // Nothing blocks in the simulator, and the timing of a real thread could not be reproduced.
    #[cfg(feature = "sim")]
    return crate::sim::spawn(async move { work() });
    #[cfg(not(feature = "sim"))]
    #[expect(clippy::disallowed_methods, reason = "the facade's own call")]
    tokio::task::spawn_blocking(work)
}

async fn finished<T: 'static>(running: JoinHandle<AnyOutput>) -> Result<T, Lost> {
    output(running.await.ok(), "blocking work")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn work_runs_without_being_awaited_and_a_panic_is_an_error() {
        let (sender, receiver) = tokio::sync::oneshot::channel();
        drop(spawn_blocking(move || sender.send(7)));
        assert_eq!(receiver.await, Ok(7));
        assert_eq!(spawn_blocking(|| "done").await, Ok("done"));
        assert!(spawn_blocking::<()>(|| panic!("on purpose")).await.is_err());
    }
}
