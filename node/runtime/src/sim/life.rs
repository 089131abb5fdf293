//! The life of a simulated node: all its tasks, which can be frozen or killed together.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::future::Future;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::task::{Context, Poll};

use parking_lot::{Mutex, MutexGuard};
use tokio::task::JoinHandle;

use super::owned::{self, Owned};
use super::{Cpu, Gate};
use crate::{Latest, Random};

thread_local! {
    /// The life to which the task that is running now belongs.
    static PRESENT: RefCell<Option<Life>> = const { RefCell::new(None) };
}

/// One life of a simulated node, from its start to its shutdown or crash. Clones share the same life.
#[derive(Clone, Debug)]
pub struct Life {
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    random: Random,
    tasks: Mutex<BTreeMap<u64, Arc<dyn Owned>>>,
    next_task: AtomicU64,
    doomed: AtomicBool,
    cpu: Cpu,
    gate: Gate,
    over: Latest<bool>,
}

impl Life {
    /// A new life. `seed` determines its random numbers and the order in which its tasks run.
    pub fn new(seed: u64) -> Self {
        let inner = Inner {
            random: Random::seeded(seed),
            tasks: Mutex::default(),
            next_task: AtomicU64::new(0),
            doomed: AtomicBool::new(false),
            cpu: Cpu::default(),
            gate: Gate::default(),
            over: Latest::new(false),
        };
        Self { inner: Arc::new(inner) }
    }

    /// The life to which the running task belongs. None for a task that belongs to no node.
    pub fn present() -> Option<Self> {
        PRESENT.with_borrow(Clone::clone)
    }

    /// The random numbers that decide how tasks are scheduled. They are separate from those of the node's
    /// `Env`.
    pub fn random(&self) -> &Random {
        &self.inner.random
    }

    /// Starts a future as a task of this life. After the end of the life the handle reports that the task was
    /// cancelled.
    pub fn spawn<T: Send + 'static>(
        &self,
        future: impl Future<Output = T> + Send + 'static,
    ) -> JoinHandle<T> {
        owned::spawn_in(self, future)
    }

    /// Ends the life like a crash: drops every task, in the order in which they were started. Do not call it
    /// from one of these tasks; use [`Life::doom`] there.
    pub fn kill(&self) {
        self.inner.doomed.store(true, Ordering::Relaxed);
        while let Some((_, task)) = self.take_first() {
            self.enter(|| task.end());
        }
        if !self.is_over() {
            self.inner.over.set(true);
        }
    }

    /// Ends the life as soon as the running task yields. No other task of this life runs before that.
    pub fn doom(&self) {
        self.inner.doomed.store(true, Ordering::Relaxed);
    }

    /// Whether the life is over or about to end.
    pub fn is_doomed(&self) -> bool {
        self.inner.doomed.load(Ordering::Relaxed)
    }

    /// Stops every task where it is, like SIGSTOP. Messages for the node still arrive and wait. A frozen life
    /// can still be killed.
    pub fn freeze(&self) {
        self.inner.gate.shut();
    }

    /// Lets the tasks continue after [`Life::freeze`].
    pub fn thaw(&self) {
        self.inner.gate.open();
    }

    /// Ready while the life is not frozen. Otherwise registers the calling task to be woken when it
    /// continues. For code that belongs to the node but is not one of its tasks.
    pub fn poll_thawed(&self, context: &Context<'_>) -> Poll<()> {
        self.inner.gate.poll_pass(context)
    }

    /// The CPU that its tasks share.
    pub fn cpu(&self) -> &Cpu {
        &self.inner.cpu
    }

    /// Whether the tasks are frozen.
    pub fn is_frozen(&self) -> bool {
        self.inner.gate.is_shut()
    }

    /// Whether the life is over.
    pub fn is_over(&self) -> bool {
        self.inner.over.get()
    }

    /// Waits until the life is over.
    pub async fn ended(&self) {
        self.inner.over.wait_for(|over| *over).await;
    }

    /// Runs `work` as if a task of this life did it.
    pub fn enter<R>(&self, work: impl FnOnce() -> R) -> R {
        let before = PRESENT.replace(Some(self.clone()));
        let result = work();
        PRESENT.set(before);
        result
    }

    pub(super) fn gate(&self) -> &Gate {
        &self.inner.gate
    }

    pub(super) fn outside<R>(work: impl FnOnce() -> R) -> R {
        let before = PRESENT.take();
        let result = work();
        PRESENT.set(before);
        result
    }

    pub(super) fn register(&self, task: Arc<dyn Owned>) -> u64 {
        let number = self.inner.next_task.fetch_add(1, Ordering::Relaxed);
        self.tasks().insert(number, task);
        number
    }

    pub(super) fn forget(&self, number: u64) {
        // Drop the task after the lock is released: dropping it may start or end other tasks.
        let task = self.tasks().remove(&number);
        drop(task);
    }

    fn take_first(&self) -> Option<(u64, Arc<dyn Owned>)> {
        self.tasks().pop_first()
    }

    fn tasks(&self) -> MutexGuard<'_, BTreeMap<u64, Arc<dyn Owned>>> {
        self.inner.tasks.lock()
    }
}
