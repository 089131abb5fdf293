//! Gives components their tasks, time and random numbers, so that tests can control all three.

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use skep_model::Timestamp;

use crate::clock::{Clock, SystemClock};
use crate::own_thread;
use crate::random::Random;
use crate::task::{Lost, Task};

/// Tasks, time and random numbers for every component of the control plane.
#[derive(Clone, Debug)]
pub struct Env {
    clock: Arc<dyn Clock>,
    random: Random,
    /// Whether urgent work gets a thread of its own. False in tests and simulations.
    threads: bool,
    began: tokio::time::Instant,
}

/// The time limit of a call passed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TimedOut;

impl std::fmt::Display for TimedOut {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.write_str("the deadline passed")
    }
}

impl std::error::Error for TimedOut {}

impl Env {
    /// Uses the machine's clock and random numbers.
    pub fn real() -> Self {
        Self { threads: true, ..Self::new(Arc::new(SystemClock), Random::from_system()) }
    }

    /// Uses the given clock and random numbers; all tasks run on the current runtime.
    pub fn new(clock: Arc<dyn Clock>, random: Random) -> Self {
        Self { clock, random, threads: false, began: steady() }
    }

    /// The current time.
    pub fn now(&self) -> Timestamp {
        self.clock.now()
    }

    /// The time since this `Env` was created, for measuring durations: changes to the system time do not
    /// affect it. It does not advance while the machine sleeps.
    pub fn uptime(&self) -> Duration {
        steady().saturating_duration_since(self.began)
    }

    /// The node's random number generator.
    pub fn random(&self) -> &Random {
        &self.random
    }

    /// Starts a future as a new task. Errors contain its name.
    pub fn spawn<T: Send + 'static>(
        &self,
        name: &'static str,
        future: impl Future<Output = T> + Send + 'static,
    ) -> Task<T> {
        Task::spawn(name, future)
    }

    /// Runs a future on its own thread with its own runtime, at a higher priority than other threads. The
    /// future must open the connections that it uses itself, because a connection is served by the runtime
    /// that opened it. In tests that control the time this is an ordinary task.
    pub fn spawn_apart<T: Send + 'static>(
        &self,
        name: &'static str,
        future: impl Future<Output = T> + Send + 'static,
    ) -> Task<T> {
        if self.threads { own_thread::spawn(name, future) } else { self.spawn(name, future) }
    }

    /// Runs blocking work on another thread.
    ///
    /// # Errors
    /// When the work panicked or the runtime shut down.
    pub async fn spawn_blocking<T: Send + 'static>(
        &self,
        name: &'static str,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Lost> {
        crate::spawn_blocking(work).await.map_err(|_| Lost { name })
    }

    /// The same for work that waits for a client, which may take any time. It gets a thread of its own, because the
    /// threads for blocking work are few.
    ///
    /// # Errors
    /// When the work panicked, or no thread can be started.
    pub async fn spawn_waiting<T: Send + 'static>(
        &self,
        name: &'static str,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Lost> {
        if !self.threads {
            return self.spawn_blocking(name, work).await;
        }
        own_thread::wait(name, work).await.ok_or(Lost { name })
    }

    /// Waits for `duration`.
    pub async fn sleep(&self, duration: Duration) {
        tokio::time::sleep(duration).await;
    }

    /// Waits until the clock shows `moment`. Returns at once if that has passed.
    pub async fn sleep_until(&self, moment: Timestamp) {
        self.sleep(moment.since(self.now())).await;
    }

    /// Waits at most `limit` for the future's output.
    ///
    /// # Errors
    /// When the time limit passes first.
    pub async fn timeout<T>(&self, limit: Duration, future: impl Future<Output = T>) -> Result<T, TimedOut> {
        tokio::time::timeout(limit, future).await.map_err(|_| TimedOut)
    }
}

#[expect(clippy::disallowed_methods, reason = "the facade's own call; the simulator's paused time covers it")]
pub(crate) fn steady() -> tokio::time::Instant {
    tokio::time::Instant::now()
}
