//! Named tasks that end when their handle is dropped.

use std::any::Any;
use std::future::Future;
use std::marker::PhantomData;
use std::pin::Pin;

use tokio::task::JoinHandle;

/// The result of any task. With one type for all futures and results, the code that runs a task is compiled once, not
/// hundreds of times.
pub(crate) type AnyOutput = Box<dyn Any + Send>;

type Boxed<T> = Pin<Box<dyn Future<Output = T> + Send>>;

/// A running future. Dropping the handle ends it, so that no task outlives the component that started it.
#[derive(Debug)]
pub struct Task<T> {
    name: &'static str,
    handle: Option<JoinHandle<AnyOutput>>,
    output: PhantomData<fn() -> T>,
}

/// A task panicked or was ended before it had a result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Lost {
    /// The name of the task.
    pub name: &'static str,
}

impl std::fmt::Display for Lost {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(out, "the task '{}' ended without a result", self.name)
    }
}

impl std::error::Error for Lost {}

impl<T: Send + 'static> Task<T> {
    pub(crate) fn spawn(name: &'static str, future: impl Future<Output = T> + Send + 'static) -> Self {
        Self::spawn_boxed(name, Box::pin(future))
    }

    fn spawn_boxed(name: &'static str, future: Boxed<T>) -> Self {
        let handle = start(Box::pin(async move { Box::new(future.await) as AnyOutput }));
        Self { name, handle: Some(handle), output: PhantomData }
    }

    /// Waits for the task's result.
    ///
    /// # Errors
    /// When the task panicked or was ended.
    pub async fn join(mut self) -> Result<T, Lost> {
        let name = self.name;
        match self.handle.take() {
            // Dropping this future must end the task too.
            Some(mut handle) => {
                let ended = AbortOnDrop(handle.abort_handle());
                let result = output((&mut handle).await.ok(), name);
                drop(ended);
                result
            }
            None => Err(Lost { name }),
        }
    }

    /// Drops the handle, but lets the task continue.
    pub fn detach(mut self) {
        self.handle.take();
    }

    /// Whether the task has ended.
    pub fn is_finished(&self) -> bool {
        self.handle.as_ref().is_none_or(JoinHandle::is_finished)
    }
}

impl<T> Drop for Task<T> {
    fn drop(&mut self) {
        if let Some(handle) = self.handle.take() {
            handle.abort();
        }
    }
}

fn start(future: Boxed<AnyOutput>) -> JoinHandle<AnyOutput> {
    #[cfg(feature = "sim")]
    return crate::sim::spawn(future);
    #[cfg(not(feature = "sim"))]
    #[expect(clippy::disallowed_methods, reason = "the facade's own call")]
    tokio::spawn(future)
}

/// Gives a task's result its type back.
pub(crate) fn output<T: 'static>(result: Option<AnyOutput>, name: &'static str) -> Result<T, Lost> {
    match result.map(AnyOutput::downcast) {
        Some(Ok(value)) => Ok(*value),
        _ => Err(Lost { name }),
    }
}

struct AbortOnDrop(tokio::task::AbortHandle);

impl Drop for AbortOnDrop {
    fn drop(&mut self) {
        self.0.abort();
    }
}
