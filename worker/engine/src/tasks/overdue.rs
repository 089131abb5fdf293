//! Decides whether a task that is not ready in time is busy with its data, as in an import, a recovery or a conversion.

use std::convert::Infallible;
use std::sync::atomic::Ordering;
use std::time::Duration;

use skep_model::TaskMessage;

use super::controller::ContainerController;
use super::startup::had_data;
use crate::containers::model::container::Container;

/// How long a task may go without a write, and still count as writing.
const WRITE_PAUSE: Duration = Duration::from_secs(120);
/// The least time between two looks at its files. A look may visit them all.
const LOOK: Duration = Duration::from_secs(1);
/// The node rests this many times as long as a look has taken.
const REST: u32 = 20;
/// How often its last lines are reported. Managers store each report.
const LINES_RENEWED: Duration = Duration::from_secs(20);

impl ContainerController {
    /// Whether it has written to its data since its start, and managers have not asked for its end in spite of that.
    pub(super) async fn is_spared_for_writing(&self, container: &Container) -> bool {
        self.assignment.data.waits_for_health_once_written
            && self.written_mounts(container, 0).await.contains(&true)
    }

    /// Reports this message, and again whenever the task begins or ceases to write.
    pub(super) async fn report_overdue(&self, container: &Container, message: TaskMessage) -> Infallible {
        let (env, directory) = (&self.engine.env, self.containers.directories.of(&self.id));
        let (mut is_first_import, mut reported, mut lines_due) = (false, None, Duration::ZERO);
        let mut since_ns = 0;
        loop {
            let began = env.uptime();
            let written =
                if is_first_import { Vec::new() } else { self.written_mounts(container, since_ns).await };
            // This is final: an import may pause for a download, and its successor would take half of it for the whole.
            is_first_import |= (0..)
                .zip(&written)
                .any(|(mount, written)| *written && !directory.is_marked(&had_data(mount)));
            let is_writing = is_first_import || written.contains(&true);
            let mut is_news = reported.replace(is_writing) != Some(is_writing);
            if is_writing && began >= lines_due {
                lines_due = began + LINES_RENEWED;
                let lines = self.containers.logs.log_tail(container).await.unwrap_or_default();
                is_news |= lines != self.last_lines.get();
                self.last_lines.set(lines);
            }
            if is_news {
                self.fills_new_data.store(is_writing, Ordering::Relaxed);
                self.progress.set(message.clone());
            }
            env.sleep(LOOK.max(env.uptime().saturating_sub(began) * REST)).await;
            since_ns = env.now().as_nanos().saturating_sub(WRITE_PAUSE.as_secs() * 1_000_000_000);
        }
    }

    /// For each mount, whether it has data that was written after this time, and after the container's start.
    async fn written_mounts(&self, container: &Container, since_ns: u64) -> Vec<bool> {
        let since_ns = since_ns.max(container.state.get().started_ns);
        self.engine.volume_data().written_since(&container.info, since_ns).await
    }
}
