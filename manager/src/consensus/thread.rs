//! A thread on which only Raft runs, so that neither planners nor the agents' sessions delay heartbeats and
//! votes. When the CPU is short, the kernel also schedules it before all others. The log has a thread with the same
//! priority. Snapshots have the usual one.

use std::io;
use std::pin::Pin;

use skep_raft::{Spawner, Threads};
use skep_runtime::{raise_priority, reset_priority};
use tokio::runtime::{Builder, Handle, Runtime};

/// With a second one, the steps of a write would wait for each other's threads to wake up.
const THREADS: usize = 1;

/// Gives Raft a runtime of its own, which ends with this value.
#[derive(Debug)]
pub(crate) struct RaftThread {
    runtime: Option<Runtime>,
}

impl RaftThread {
    /// Starts the thread.
    pub(crate) fn start() -> io::Result<Self> {
        let mut builder = Builder::new_multi_thread();
        builder.worker_threads(THREADS).thread_name("raft").enable_all().on_thread_start(raise_priority);
        Ok(Self { runtime: Some(builder.build()?) })
    }
}

impl Drop for RaftThread {
    fn drop(&mut self) {
        // The last user may be a task, which must not wait for the thread.
        self.runtime.take().into_iter().for_each(Runtime::shutdown_background);
    }
}

impl Spawner for RaftThread {
    fn dedicated(&self, name: &str, work: Pin<Box<dyn Future<Output = ()> + Send>>) -> io::Result<()> {
        let urgent = async move {
            raise_priority();
            work.await;
        };
        Threads.dedicated(name, Box::pin(urgent))
    }

    fn blocking(&self, name: &str, work: Box<dyn FnOnce() + Send>) -> io::Result<()> {
        let usual = move || {
            reset_priority();
            work();
        };
        Threads.blocking(name, Box::new(usual))
    }

    fn runtime(&self) -> Option<Handle> {
        self.runtime.as_ref().map(|runtime| runtime.handle().clone())
    }
}
