//! Runs work inside another network namespace, always on its own short-lived thread.

use std::fs::File;
use std::io;
use std::os::fd::{AsFd, OwnedFd};

use nix::sched::{CloneFlags, setns, unshare};
use tokio::sync::oneshot;

use crate::{NetworkError, Result};

/// Opens the network namespace of a process.
///
/// # Errors
/// When the process is gone.
pub fn namespace_of(pid: i32) -> Result<OwnedFd> {
    let path = format!("/proc/{pid}/ns/net");
    let file = File::open(&path).map_err(|source| NetworkError::File { action: "open", path, source })?;
    Ok(file.into())
}

/// Makes a network namespace in which nothing is set up. It lasts as long as the descriptor, and longer if a process
/// enters it.
///
/// # Errors
/// When the kernel refuses.
pub async fn new_namespace() -> Result<OwnedFd> {
    let made = || -> io::Result<OwnedFd> {
        unshare(CloneFlags::CLONE_NEWNET)?;
        Ok(File::open("/proc/thread-self/ns/net")?.into())
    };
    on_own_thread(move || made().map_err(|source| NetworkError::Namespace { source })).await?
}

/// Runs `work` in the namespace, on its own thread. Sockets that it opens stay in that namespace.
///
/// # Errors
/// When the namespace cannot be entered or the thread cannot be started. The result of `work` is returned
/// inside.
pub async fn in_namespace<T, F>(namespace: impl AsFd + Send + 'static, work: F) -> Result<T>
where
    T: Send + 'static,
    F: FnOnce() -> T + Send + 'static,
{
    let entered = move || match setns(namespace.as_fd(), CloneFlags::CLONE_NEWNET) {
        Ok(()) => Ok(work()),
        Err(errno) => Err(NetworkError::Namespace { source: errno.into() }),
    };
    on_own_thread(entered).await?
}

/// A thread that has changed its namespace must not do other work later.
async fn on_own_thread<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T> {
    let (sender, receiver) = oneshot::channel();
    let run = move || {
        // The caller may be gone.
        let _ = sender.send(work());
    };
    std::thread::Builder::new()
        .name("skep-netns".into())
        .stack_size(256 * 1024)
        .spawn(run)
        .map_err(|source| NetworkError::Namespace { source })?;
    let ended = |_| NetworkError::Namespace { source: io::Error::other("its thread ended early") };
    receiver.await.map_err(ended)
}
