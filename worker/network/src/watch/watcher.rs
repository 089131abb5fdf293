//! The thread that waits for other programs' changes, and keeps our rules in their firewalls.

use std::io::{PipeReader, PipeWriter};
use std::os::fd::AsFd;
use std::sync::Arc;
use std::thread::{Builder, JoinHandle};
use std::time::{Duration, Instant};

use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use parking_lot::Mutex;
use tokio::sync::oneshot;

use super::announcements::Announcements;
use super::change::Change;
use crate::firewall::{Exceptions, FirewallMode};
use crate::host::HostThread;
use crate::pace::AuditSchedule;
use crate::{NetworkError, Result};

/// A reload of a firewall is many changes in a row. This delay collects them.
const DELAY: Duration = Duration::from_millis(50);
/// The first pause after a failure, such as a call to a firewalld that is still starting. It doubles each time.
const RETRY_FIRST: Duration = Duration::from_millis(100);
const RETRY_LAST: Duration = Duration::from_secs(20);

/// A running watch. It ends when this is dropped, and leaves the firewalls' rules to the next daemon.
#[derive(Debug)]
pub(crate) struct Watcher {
    /// The thread ends when the pipe is closed.
    running: Option<(PipeWriter, JoinHandle<()>)>,
    failure: Arc<Mutex<Option<String>>>,
}

/// What the thread works with.
struct Watch {
    host: Arc<HostThread>,
    announcements: Announcements,
    exceptions: Exceptions,
    mode: FirewallMode,
    pace: AuditSchedule,
    retry: Duration,
    failure: Arc<Mutex<Option<String>>>,
}

impl Watcher {
    /// Starts watching the caller's network namespace. Returns after the first update of the other firewalls, so that
    /// the first container already gets through.
    pub(crate) async fn start(
        host: &Arc<HostThread>,
        exceptions: Exceptions,
        mode: FirewallMode,
    ) -> Result<Self> {
        let own_ports = host.call(|host| host.netlink_ports()).await?;
        let (announcements, failure) = (Announcements::open(own_ports)?, Arc::default());
        let mut watch = Watch {
            host: Arc::clone(host),
            announcements,
            exceptions,
            mode,
            pace: AuditSchedule::new(DELAY),
            retry: RETRY_FIRST,
            failure: Arc::clone(&failure),
        };
        let cannot_start = |source| NetworkError::Namespace { source };
        let (ended, end) = std::io::pipe().map_err(cannot_start)?;
        let (updated, first_update) = oneshot::channel();
        let thread = Builder::new().name("skep-watch".into()).spawn(move || {
            watch.update_firewalls();
            let _ = updated.send(());
            while watch.wait(&ended) {
                watch.react();
            }
        });
        let watcher = Self { running: Some((end, thread.map_err(cannot_start)?)), failure };
        first_update.await.map_err(|_| NetworkError::Closed)?;
        Ok(watcher)
    }

    /// Why the last update of the other firewalls failed, if it did.
    pub(crate) fn failure(&self) -> Option<String> {
        self.failure.lock().clone()
    }
}

impl Drop for Watcher {
    fn drop(&mut self) {
        if let Some((end, thread)) = self.running.take() {
            drop(end);
            if thread.join().is_err() {
                tracing::error!("the thread that watches the network panicked");
            }
        }
    }
}

impl Watch {
    /// Waits for an announcement or the next update; false if the watch has ended.
    fn wait(&self, ended: &PipeReader) -> bool {
        let descriptors = [ended.as_fd()].into_iter().chain(self.announcements.descriptors());
        let mut polled: Vec<_> = descriptors.map(|fd| PollFd::new(fd, PollFlags::POLLIN)).collect();
        // Rounded up, because poll(2) counts whole milliseconds.
        let left = self.pace.due().saturating_duration_since(Instant::now()) + Duration::from_millis(1);
        // An interrupted wait is simply repeated.
        let _ = poll(&mut polled, PollTimeout::try_from(left).unwrap_or(PollTimeout::MAX));
        polled.first().and_then(PollFd::any) != Some(true)
    }

    fn react(&mut self) {
        for change in self.announcements.take() {
            match change {
                Change::Network => self.host.post(|host| host.audit_soon(None)),
                Change::Link(index) => self.host.post(move |host| host.audit_soon(Some(index))),
                Change::Firewall => self.pace.soon(),
            }
        }
        // With the mode off, one update that succeeds removes all that there is to remove.
        let has_failed = self.retry != RETRY_FIRST;
        if self.pace.is_due() && self.mode == FirewallMode::Off && !has_failed {
            self.pace.done(Instant::now());
        } else if self.pace.is_due() {
            self.update_firewalls();
        }
    }

    fn update_firewalls(&mut self) {
        let began = Instant::now();
        self.announcements.watch_zones();
        let error = self.exceptions.update(self.mode).err().map(|error| error.to_string());
        self.pace.done(began);
        let mut known = self.failure.lock();
        let Some(error) = error else {
            (*known, self.retry) = (None, RETRY_FIRST);
            return;
        };
        self.pace.again_in(self.retry);
        self.retry = (2 * self.retry).min(RETRY_LAST);
        // A firewall that is starting or stopping fails for a moment.
        if self.retry > Duration::from_secs(3) && known.as_ref() != Some(&error) {
            tracing::error!(%error, "cannot update the containers' rules in the host's firewall; trying again");
            *known = Some(error);
        }
    }
}
