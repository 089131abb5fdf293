//! Runs work on threads of its own: urgent work, which must not wait for other tasks, and work that may wait for long.

use std::future::Future;
use std::io;
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::runtime::Runtime;
use tokio::sync::oneshot;

use crate::task::Task;

/// Nice value of these threads: the kernel schedules them before ordinary ones.
const PRIORITY: i32 = -10;
/// Nice value of work that yields. It still gets a tenth of a busy CPU, so that it ends.
const LOW_PRIORITY: i32 = 10;

/// Runs a future on its own thread. Dropping the handle ends it, as with any other task.
pub(crate) fn spawn<T: Send + 'static>(
    name: &'static str,
    future: impl Future<Output = T> + Send + 'static,
) -> Task<T> {
    Task::spawn(name, async move {
        // Shared with the thread: if that cannot be started, the future is still here.
        let shared = Arc::new(Mutex::new(Some(future)));
        match start(name, Arc::clone(&shared)) {
            Ok(result) => match result.await {
                Ok(output) => output,
                // The thread panicked, which is logged; this task never gets a result.
                Err(_) => std::future::pending().await,
            },
            Err(error) => {
                tracing::error!(name, %error, "cannot start a thread: this work now shares one with other tasks");
                let left = shared.lock().take();
                match left {
                    Some(future) => future.await,
                    None => std::future::pending().await,
                }
            }
        }
    })
}

/// Runs blocking work on a new thread, within the caller's runtime. Returns none if that fails.
pub(crate) async fn wait<T: Send + 'static>(
    name: &'static str,
    work: impl FnOnce() -> T + Send + 'static,
) -> Option<T> {
    let (done, result) = oneshot::channel();
    // An error means that nobody waits any more.
    start_waiting(name, Box::new(move || drop(done.send(work()))));
    result.await.ok()
}

fn start_waiting(name: &'static str, work: Box<dyn FnOnce() + Send>) {
    let runtime = tokio::runtime::Handle::current();
    let started = std::thread::Builder::new().name(name.to_owned()).spawn(move || {
        let _entered = runtime.enter();
        work();
    });
    if let Err(error) = started {
        tracing::error!(name, %error, "cannot start a thread");
    }
}

fn start<F: Future<Output: Send + 'static> + Send + 'static>(
    name: &'static str,
    shared: Arc<Mutex<Option<F>>>,
) -> io::Result<oneshot::Receiver<F::Output>> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let (done, result) = oneshot::channel();
    std::thread::Builder::new().name(name.to_owned()).spawn(move || {
        let future = shared.lock().take();
        if let Some(future) = future {
            run(name, &runtime, future, done);
        }
    })?;
    Ok(result)
}

/// Lets the kernel schedule the calling thread before ordinary ones. Only root may do that; without it the
/// thread still works.
pub fn raise_priority() {
    if let Err(error) = rustix::process::setpriority_process(Some(rustix::thread::gettid()), PRIORITY) {
        tracing::debug!(%error, "cannot raise the thread's priority");
    }
}

/// Runs blocking work, and the threads that it starts, with a low priority. The kernel derives that for disks from it too: see
/// ioprio_set(2).
pub fn with_low_priority<T>(work: impl FnOnce() -> T) -> T {
    if let Err(error) = rustix::process::setpriority_process(Some(rustix::thread::gettid()), LOW_PRIORITY) {
        tracing::debug!(%error, "cannot lower the thread's priority");
    }
    let done = work();
    reset_priority();
    done
}

/// Gives the calling thread the priority of the process. A new thread has that of the one that started it.
pub fn reset_priority() {
    let usual = rustix::process::getpriority_process(Some(rustix::process::getpid()));
    let reset =
        usual.and_then(|usual| rustix::process::setpriority_process(Some(rustix::thread::gettid()), usual));
    if let Err(error) = reset {
        tracing::debug!(%error, "cannot reset the thread's priority");
    }
}

/// Runs the future until it is done or nobody waits for its result any more.
fn run<T>(
    name: &'static str,
    runtime: &Runtime,
    future: impl Future<Output = T>,
    mut done: oneshot::Sender<T>,
) {
    raise_priority();
    let output = runtime.block_on(async {
        tokio::select! {
            biased;
            () = done.closed() => None,
            output = future => Some(output),
        }
    });
    if let Some(output) = output
        && done.send(output).is_err()
    {
        tracing::debug!(name, "nobody waits for it any more");
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::thread::Builder;
    use std::time::Duration;

    use crate::Env;

    #[tokio::test]
    async fn it_has_a_thread_of_its_own_and_ends_with_its_handle() {
        let env = Env::real();
        let here = std::thread::current().id();
        let there = env.spawn_apart("apart", async { std::thread::current().id() }).join().await.unwrap();
        assert_ne!(here, there);
        let alive = Arc::new(());
        let (held, apart) = (Arc::clone(&alive), env.clone());
        let task = env.spawn_apart("endless", async move {
            apart.sleep(Duration::from_secs(600)).await;
            drop(held);
        });
        env.sleep(Duration::from_millis(20)).await;
        drop(task);
        env.timeout(Duration::from_secs(10), async {
            while Arc::strong_count(&alive) > 1 {
                env.sleep(Duration::from_millis(5)).await;
            }
        })
        .await
        .unwrap();
    }

    #[test]
    fn the_threads_of_work_that_yields_have_its_priority() {
        let own = || rustix::process::getpriority_process(Some(rustix::thread::gettid())).unwrap();
        let inner = move || super::with_low_priority(|| Builder::new().spawn(own).unwrap().join().unwrap());
        // Only root may raise a priority, so a test that is run with nice keeps its own.
        assert!(Builder::new().spawn(inner).unwrap().join().unwrap() >= super::LOW_PRIORITY);
    }

    #[test]
    fn work_that_waits_leaves_the_blocking_threads_free() {
        let runtime = tokio::runtime::Builder::new_current_thread().max_blocking_threads(1).build().unwrap();
        runtime.block_on(async {
            let (env, (sender, receiver)) = (Env::real(), std::sync::mpsc::channel());
            let waiting = env.spawn_waiting("waits", move || receiver.recv_timeout(Duration::from_secs(60)));
            let (got, sent) =
                tokio::join!(biased; waiting, env.spawn_blocking("sends", move || sender.send(7)));
            assert_eq!((got.unwrap(), sent.unwrap()), (Ok(7), Ok(())));
        });
    }
}
