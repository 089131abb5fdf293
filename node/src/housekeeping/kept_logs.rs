//! Keeps the log files of tasks before rotation removes them, and holds the kept logs within their limits.

use std::io;
use std::sync::{Arc, Weak};
use std::time::Duration;

use skep_engine::ContainerLogs;
use skep_logstore::{LogLimits, LogStore};
use skep_node_base::state::node::Node;

/// How often new files are looked for. A log that rotates through all its files in between loses lines.
const PERIOD: Duration = Duration::from_secs(2);
/// The same for some time after one was found, since more may follow.
const BUSY_PERIOD: Duration = Duration::from_millis(200);
/// The least time between two listings of a service's directory.
const TIDY_PERIOD: Duration = Duration::from_secs(1);
/// How often all services are checked for old logs.
const AGE_PERIOD: Duration = Duration::from_secs(3600);

/// Runs as long as the node exists.
pub(crate) async fn keep(node: Weak<Node>) {
    let mut upkeep = Upkeep::default();
    while let Some(node) = node.upgrade() {
        let (env, store) = (node.env.clone(), Arc::clone(&node.setup.engine.kept_logs));
        let logs = node.engine.running().map(|engine| Arc::clone(&engine.containers.logs));
        drop(node);
        let now = env.uptime();
        let work = move || {
            let pause = upkeep.round(&store, logs.as_deref(), now);
            (upkeep, pause)
        };
        let pause;
        (upkeep, pause) = env.spawn_blocking("kept logs", work).await.unwrap_or((Upkeep::default(), PERIOD));
        env.sleep(pause).await;
    }
}

/// Times are the daemon's uptime.
#[derive(Default)]
struct Upkeep {
    found_at: Duration,
    tidied_at: Duration,
    /// When all services were last checked, and against which limits.
    checked: Option<(Duration, LogLimits)>,
    has_warned: bool,
}

impl Upkeep {
    /// Returns the time until the next round.
    fn round(&mut self, store: &LogStore, logs: Option<&ContainerLogs>, now: Duration) -> Duration {
        let found = logs.map_or(Ok(false), ContainerLogs::keep_new_files);
        if matches!(found, Ok(true)) {
            self.found_at = now;
        }
        match found.and(self.tidy(store, logs, now)) {
            Err(error) if !std::mem::replace(&mut self.has_warned, true) => {
                tracing::warn!(path = %store.root().display(), %error, "cannot keep the logs of tasks");
            }
            Err(_) => {}
            Ok(()) => self.has_warned = false,
        }
        if now < self.found_at + PERIOD { BUSY_PERIOD } else { PERIOD }
    }

    fn tidy(&mut self, store: &LogStore, logs: Option<&ContainerLogs>, now: Duration) -> io::Result<()> {
        if now < self.tidied_at + TIDY_PERIOD {
            return Ok(());
        }
        self.tidied_at = now;
        let limits = store.limits();
        let tidied = match self.checked {
            Some((at, applied)) if applied == limits && now < at + AGE_PERIOD => store.tidy(),
            _ => {
                self.checked = Some((now, limits));
                store.tidy_all()
            }
        };
        tidied.and(logs.map_or(Ok(()), ContainerLogs::make_room))
    }
}
