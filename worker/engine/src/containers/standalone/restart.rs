//! Starts standalone containers again, as their restart policies say.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use skep_runtime::Backoff;

use super::attachments::Attachments;
use super::create::StandaloneContainers;
use crate::containers::model::container::Container;
use crate::containers::model::restart_policy::{Restarts, StoredMode};
use crate::containers::model::state::ContainerState;

/// Delay before the first start; each further one doubles it.
const DELAY_FIRST: Duration = Duration::from_millis(100);
const DELAY_LONGEST: Duration = Duration::from_secs(60);
/// A container that ran this long is started without a longer delay when it ends.
const GOOD_RUN: Duration = Duration::from_secs(10);

impl StandaloneContainers {
    /// Starts containers again when they have ended, until this is dropped. At first it starts those that should
    /// run but do not, as after a restart of the host.
    pub async fn keep_restarting(self: Arc<Self>, attachments: Arc<dyn Attachments>) {
        let _alone = self.restarts.taking.lock().await;
        let mut delays = HashMap::new();
        let is_first = !self.restarts.begun.swap(true, Ordering::Relaxed);
        for container in self.table.all() {
            if is_first {
                self.clear_stop(&container).await;
            }
            self.restarts.offer(&self.table.get(&container.info.id).unwrap_or(container));
        }
        loop {
            let id = self.restarts.next().await;
            let Some(container) = self.table.get(&id) else {
                delays.remove(&id);
                continue;
            };
            let state = container.state.get();
            let delay = delays.entry(id.clone()).or_insert_with(Delays::new).after(&state);
            let (this, attachments) = (Arc::clone(&self), Arc::clone(&attachments));
            let again = async move {
                this.env.sleep(delay).await;
                this.start_again(&id, state.finished_ns, &*attachments).await;
            };
            self.env.spawn("restart", again).detach();
        }
    }

    /// With `always`, a stop counts only until the daemon's next start.
    async fn clear_stop(self: &Arc<Self>, container: &Container) {
        let Some(standalone) = &container.info.standalone else { return };
        let restarts = &standalone.restarts;
        if restarts.mode == StoredMode::Always && restarts.stopped && standalone.started {
            self.store.record_restarts(container, Restarts { stopped: false, ..restarts.clone() }).await;
        }
    }

    /// Starts a container if nothing has happened to it since it ended at `finished_ns`.
    async fn start_again(self: &Arc<Self>, id: &str, finished_ns: u64, attachments: &dyn Attachments) {
        let Some(container) = self.table.get(id).filter(|_| !self.processes.leaving.begun.get()) else {
            return;
        };
        if !container.waits_for_restart() || container.state.get().finished_ns != finished_ns {
            return;
        }
        if let Err(error) = self.start_once(id, attachments, true).await {
            tracing::warn!(container = id, %error, "cannot start a container again");
        }
    }
}

/// The delays before the starts of one container.
struct Delays {
    backoff: Backoff,
    /// The end after which the last delay was.
    finished_ns: u64,
}

impl Delays {
    fn new() -> Self {
        Self { backoff: Backoff::new(DELAY_FIRST, DELAY_LONGEST), finished_ns: 0 }
    }

    fn after(&mut self, ended: &ContainerState) -> Duration {
        let ran = Duration::from_nanos(ended.finished_ns.saturating_sub(ended.started_ns));
        // The same end again means that the start failed.
        let has_started = ended.finished_ns != self.finished_ns && ended.started_ns != 0;
        if has_started && ran >= GOOD_RUN {
            self.backoff.reset();
        }
        self.finished_ns = ended.finished_ns;
        self.backoff.next_wait()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_policy_decides_with_the_exit_code() {
        let wanted = |mode, count, code| Restarts { mode, count, stopped: false }.wanted(code);
        assert!(!wanted(StoredMode::Never, 0, 1));
        assert!(wanted(StoredMode::Always, 99, 0) && wanted(StoredMode::UnlessStopped, 0, 0));
        assert!(wanted(StoredMode::OnFailure(0), 99, 1) && !wanted(StoredMode::OnFailure(0), 0, 0));
        assert!(wanted(StoredMode::OnFailure(2), 1, 1) && !wanted(StoredMode::OnFailure(2), 2, 1));
        assert!(!Restarts { mode: StoredMode::Always, stopped: true, count: 0 }.wanted(1));
    }

    #[test]
    fn delays_grow_until_a_good_run() {
        let ran = |seconds: u64| ContainerState {
            started_ns: 1,
            finished_ns: 1 + seconds * 1_000_000_000,
            ..ContainerState::default()
        };
        let mut delays = Delays::new();
        assert_eq!(delays.after(&ran(0)), DELAY_FIRST);
        assert_eq!(delays.after(&ran(1)), DELAY_FIRST * 2);
        let later: Vec<Duration> = (0..20).map(|_| delays.after(&ran(1))).collect();
        assert_eq!(later[18..], [DELAY_LONGEST; 2]);
        assert_eq!(delays.after(&ran(11)), DELAY_FIRST);
        assert_eq!(delays.after(&ran(11)), DELAY_FIRST * 2, "a start that fails is not tried at once again");
    }
}
