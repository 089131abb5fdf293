//! Reserves ports against other processes without using the daemon's file descriptors: a thread with a
//! descriptor table of its own holds the sockets.

use std::collections::BTreeMap;
use std::fs;
use std::net::IpAddr;
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread::{Builder, JoinHandle};

use nix::errno::Errno;
use nix::sched::{CloneFlags, unshare};
use skep_model::Protocol;

use super::services::Key;
use crate::kernel::family::Family;
use crate::{PortHold, PortInUse, reserve};

/// The descriptors below this number are standard input, output and error, which stay open.
const STANDARD: i32 = 3;

enum PortRequest {
    Hold(Protocol, IpAddr, u16, (Family, Key), Sender<Result<(), PortInUse>>),
    Release(Vec<(Family, Key)>, Sender<()>),
}

/// The thread, started with the first port. When this is dropped, the thread ends and all ports are released.
#[derive(Debug, Default)]
pub(super) struct PortKeeper {
    running: Option<(Sender<PortRequest>, JoinHandle<()>)>,
}

impl PortKeeper {
    /// Reserves a port in the calling thread's network namespace.
    ///
    /// # Errors
    /// When another process uses it.
    pub(super) fn hold(&mut self, address: IpAddr, of: Family, key: Key) -> Result<(), PortInUse> {
        let Key::Port(protocol, port, _) = key else { return Ok(()) };
        let (answer, answered) = mpsc::channel();
        let job = PortRequest::Hold(protocol, address, port, (of, key), answer);
        let failed = || PortInUse { protocol, address, port, holder: None, source: Errno::EAGAIN };
        self.jobs().and_then(|jobs| jobs.send(job).ok()).ok_or_else(failed)?;
        answered.recv().map_err(|_| failed())?
    }

    /// Releases ports; they are free for others when this returns.
    pub(super) fn release(&mut self, keys: Vec<(Family, Key)>) {
        let Some((jobs, _)) = self.running.as_ref().filter(|_| !keys.is_empty()) else { return };
        let (answer, answered) = mpsc::channel();
        if jobs.send(PortRequest::Release(keys, answer)).is_ok() {
            // Without an answer the thread has ended, and its ports are released.
            let _ = answered.recv();
        }
    }

    fn jobs(&mut self) -> Option<&Sender<PortRequest>> {
        if self.running.is_none() {
            let (jobs, inbox) = mpsc::channel();
            let thread = Builder::new().name("skep-ports".into()).spawn(move || work(&inbox));
            self.running = Some((jobs, thread.ok()?));
        }
        self.running.as_ref().map(|(jobs, _)| jobs)
    }
}

impl Drop for PortKeeper {
    fn drop(&mut self) {
        let Some((jobs, thread)) = self.running.take() else { return };
        drop(jobs);
        if thread.join().is_err() {
            tracing::error!("the thread that holds ports panicked");
        }
    }
}

fn work(inbox: &Receiver<PortRequest>) {
    if let Err(error) = own_descriptors() {
        tracing::warn!(%error, "published ports use up the daemon's file descriptors");
    }
    let mut held: BTreeMap<(Family, Key), PortHold> = BTreeMap::new();
    while let Ok(job) = inbox.recv() {
        // The sender of a job may be gone.
        match job {
            PortRequest::Hold(protocol, address, port, key, answer) => {
                let hold = reserve(protocol, address, port).map(|hold| drop(held.insert(key, hold)));
                let _ = answer.send(hold);
            }
            PortRequest::Release(keys, answer) => {
                keys.iter().for_each(|key| drop(held.remove(key)));
                let _ = answer.send(());
            }
        }
    }
}

/// Gives the thread its own table of descriptors. The copies in it are closed; otherwise connections that the
/// daemon closes would stay open.
fn own_descriptors() -> std::io::Result<()> {
    unshare(CloneFlags::CLONE_FILES)?;
    let names = fs::read_dir("/proc/thread-self/fd")?.flatten().map(|entry| entry.file_name());
    let copies: Vec<i32> = names.filter_map(|name| name.to_str()?.parse().ok()).collect();
    for copy in copies.into_iter().filter(|copy| *copy >= STANDARD) {
        // The descriptor used for the listing is already closed.
        let _ = nix::unistd::close(copy);
    }
    Ok(())
}
