//! Where blocking work runs: on threads of its own, or on the clock of the simulator.

use std::future::Future;
use std::io;
use std::pin::Pin;

use openraft::type_config::TypeConfigExt;
use tokio::runtime::Handle;

use crate::error::OpenError;
use crate::types::{Raft, TypeConfig};

/// Runs work that may block on the disk. In the simulator, the work runs as tasks on the simulated clock,
/// where the disk never blocks.
pub trait Spawner: Send + Sync + 'static {
    /// Runs a future to its end on a thread of its own, where it may block without delaying anything else.
    /// The future must not need an async runtime.
    fn dedicated(&self, name: &str, work: Pin<Box<dyn Future<Output = ()> + Send>>) -> io::Result<()>;

    /// Runs a closure that may block for long, such as writing a snapshot.
    fn blocking(&self, name: &str, work: Box<dyn FnOnce() + Send>) -> io::Result<()>;

    /// The runtime on which Raft's own tasks run; none for that of the caller.
    fn runtime(&self) -> Option<Handle> {
        None
    }
}

/// Runs the work on operating system threads.
#[derive(Clone, Copy, Debug, Default)]
pub struct Threads;

impl Spawner for Threads {
    fn dedicated(&self, name: &str, work: Pin<Box<dyn Future<Output = ()> + Send>>) -> io::Result<()> {
        self.blocking(name, Box::new(move || futures::executor::block_on(work)))
    }

    fn blocking(&self, name: &str, work: Box<dyn FnOnce() + Send>) -> io::Result<()> {
        std::thread::Builder::new().name(name.to_owned()).spawn(work).map(drop)
    }
}

/// Runs a closure on a [`Spawner`] and waits for its result.
pub(crate) async fn run_blocking<T: Send + 'static>(
    spawner: &dyn Spawner,
    name: &str,
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    let (sender, receiver) = tokio::sync::oneshot::channel();
    let work = move || {
        if sender.send(work()).is_err() {
            tracing::debug!("nobody waits for blocking work any more");
        }
    };
    spawner.blocking(name, Box::new(work))?;
    receiver.await.map_err(|_| io::Error::other(format!("the {name} thread ended without an answer")))?
}

/// Starts a task on this runtime, or on that of the caller.
pub(crate) fn spawn_on(runtime: Option<Handle>, work: impl Future<Output = ()> + Send + 'static) {
    let _there = runtime.as_ref().map(Handle::enter);
    drop(TypeConfig::spawn(work));
}

/// Starts Raft on this runtime, or on that of the caller. Its tasks run where it is started.
pub(crate) async fn started<E: std::fmt::Display + Send + 'static>(
    runtime: Option<Handle>,
    starting: impl Future<Output = Result<Raft, E>> + Send + 'static,
) -> Result<Raft, OpenError> {
    let lost = |error: &dyn std::fmt::Display| OpenError::Raft(error.to_string());
    let raft = match runtime {
        Some(runtime) => runtime.spawn(starting).await.map_err(|error| lost(&error))?,
        None => starting.await,
    };
    raft.map_err(|error| lost(&error))
}
