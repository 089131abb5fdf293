//! Starts standalone containers again, as their restart policies say.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use skep_model::RestartMode;
use tokio::sync::Notify;

use super::attachments::Attachments;
use crate::containers::Containers;
use crate::containers::model::container::Container;
use crate::containers::model::standalone::StandaloneRecord;
use crate::containers::model::state::{ContainerState, Phase};

/// Delay before the first start; each further one doubles it.
const DELAY_FIRST: Duration = Duration::from_millis(100);
const DELAY_LONGEST: Duration = Duration::from_secs(60);
/// A container that ran this long is started without a longer delay when it ends.
const GOOD_RUN: Duration = Duration::from_secs(10);

/// When a container is started again by itself. Part of its record.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Restarts {
    /// The policy.
    pub mode: StoredMode,
    /// True if a user has stopped it, or its first start failed.
    pub stopped: bool,
    /// How often it was started by itself since a user started it.
    pub count: u64,
}

/// [`RestartMode`] as stored on disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum StoredMode {
    #[default]
    Never,
    /// After a failure, at most this often in a row; 0 for no limit.
    OnFailure(u64),
    Always,
    /// Always, unless a user has stopped it.
    UnlessStopped,
}

impl From<RestartMode> for StoredMode {
    fn from(mode: RestartMode) -> Self {
        match mode {
            RestartMode::Never => Self::Never,
            RestartMode::OnFailure(most) => Self::OnFailure(most),
            RestartMode::Always => Self::Always,
            RestartMode::UnlessStopped => Self::UnlessStopped,
        }
    }
}

impl Restarts {
    /// Whether a container that has ended is to be started again.
    fn wanted(&self, exit_code: i32) -> bool {
        !self.stopped
            && match self.mode {
                StoredMode::Never => false,
                StoredMode::OnFailure(most) => exit_code != 0 && (most == 0 || self.count < most),
                StoredMode::Always | StoredMode::UnlessStopped => true,
            }
    }
}

impl Container {
    /// Whether it has ended and is about to be started again by itself.
    pub fn waits_for_restart(&self) -> bool {
        let state = self.state.get();
        let restarts = self.info.standalone.as_ref().map(|standalone| &standalone.restarts);
        state.phase == Phase::Exited
            && restarts.is_some_and(|restarts| restarts.wanted(state.exit_code.unwrap_or_default()))
    }
}

/// The containers that have ended and wait for their next start.
#[derive(Debug, Default)]
pub(crate) struct RestartQueue {
    /// Their ids.
    due: Mutex<BTreeSet<String>>,
    offered: Notify,
    /// Whether this daemon has looked for containers from before its start.
    begun: AtomicBool,
    /// Held by the task that starts them.
    taking: tokio::sync::Mutex<()>,
}

impl RestartQueue {
    /// Adds a container, if it is to be started again.
    pub(crate) fn offer(&self, container: &Container) {
        if container.waits_for_restart() {
            self.due.lock().insert(container.info.id.clone());
            self.offered.notify_one();
        }
    }

    /// Waits for a container, and takes it out.
    async fn next(&self) -> String {
        loop {
            let first = self.due.lock().pop_first();
            match first {
                Some(id) => return id,
                None => self.offered.notified().await,
            }
        }
    }
}

impl Containers {
    /// Starts containers again when they have ended, until this is dropped. At first it starts those that should
    /// run but do not, as after a restart of the host.
    pub async fn keep_restarting(self: Arc<Self>, attachments: Arc<dyn Attachments>) {
        let _alone = self.restarts.taking.lock().await;
        let mut delays = HashMap::new();
        let is_first = !self.restarts.begun.swap(true, Ordering::Relaxed);
        for container in self.table.all() {
            if is_first {
                self.forgive_stop(&container).await;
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
            let delay = next_delay(delays.get(&id).copied(), &state);
            delays.insert(id.clone(), (state.finished_ns, delay));
            let (containers, attachments) = (Arc::clone(&self), Arc::clone(&attachments));
            let again = async move {
                containers.env.sleep(delay).await;
                containers.start_again(&id, state.finished_ns, &*attachments).await;
            };
            self.env.spawn("restart", again).detach();
        }
    }

    /// With `always`, a stop counts only until the daemon's next start.
    async fn forgive_stop(self: &Arc<Self>, container: &Container) {
        let Some(standalone) = &container.info.standalone else { return };
        let restarts = &standalone.restarts;
        if restarts.mode == StoredMode::Always && restarts.stopped && standalone.started {
            self.note_restarts(container, Restarts { stopped: false, ..restarts.clone() }).await;
        }
    }

    /// Starts a container if nothing has happened to it since it ended at `finished_ns`.
    async fn start_again(self: &Arc<Self>, id: &str, finished_ns: u64, attachments: &dyn Attachments) {
        let Some(container) = self.table.get(id).filter(|_| !self.leaving.begun.get()) else { return };
        if !container.waits_for_restart() || container.state.get().finished_ns != finished_ns {
            return;
        }
        if let Err(error) = self.start_counted(id, attachments, true).await {
            tracing::warn!(container = id, %error, "cannot start a container again");
        }
    }

    /// Records whether a container was stopped by a user, or that it is started again. Does nothing for one that
    /// is never started by itself.
    pub(super) async fn note_restarts(self: &Arc<Self>, container: &Container, restarts: Restarts) {
        let Some(container) = self.table.get(&container.info.id) else { return };
        let Some(standalone) = &container.info.standalone else { return };
        if standalone.restarts.mode == StoredMode::Never || standalone.restarts == restarts {
            return;
        }
        let standalone = StandaloneRecord { restarts, ..*standalone.clone() };
        let info = crate::containers::model::container::ContainerInfo {
            standalone: Some(Box::new(standalone)),
            ..container.info.clone()
        };
        let state = container.state.get();
        let ended = (state.phase == Phase::Exited).then_some(state);
        if let Err(error) = self.rewrite_record(info, ended).await {
            tracing::warn!(container = container.info.id, %error, "cannot record a container's restart policy");
        }
    }

    /// Notes that a user wants a container to stay as it is.
    pub(super) async fn note_stopped(self: &Arc<Self>, container: &Container) {
        let Some(standalone) = &container.info.standalone else { return };
        self.note_restarts(container, Restarts { stopped: true, ..standalone.restarts.clone() }).await;
    }
}

/// The delay before the next start. `last` is the one before, and the end after which it was.
fn next_delay(last: Option<(u64, Duration)>, ended: &ContainerState) -> Duration {
    let ran = Duration::from_nanos(ended.finished_ns.saturating_sub(ended.started_ns));
    match last {
        // The same end again means that the start failed.
        Some((end, last)) if end == ended.finished_ns || ended.started_ns == 0 || ran < GOOD_RUN => {
            (last * 2).min(DELAY_LONGEST)
        }
        _ => DELAY_FIRST,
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
        assert_eq!(next_delay(None, &ran(0)), DELAY_FIRST);
        assert_eq!(next_delay(Some((0, DELAY_FIRST)), &ran(1)), DELAY_FIRST * 2);
        assert_eq!(next_delay(Some((0, DELAY_LONGEST)), &ran(1)), DELAY_LONGEST);
        assert_eq!(next_delay(Some((0, DELAY_LONGEST)), &ran(11)), DELAY_FIRST);
        let same = Some((ran(11).finished_ns, DELAY_FIRST));
        assert_eq!(
            next_delay(same, &ran(11)),
            DELAY_FIRST * 2,
            "a start that fails is not tried at once again"
        );
    }
}
