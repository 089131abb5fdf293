//! Shows the output of tasks that run to their end, while a command waits for them.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::stream::BoxStream;
use futures::{FutureExt, StreamExt};
use skep_client::{Client, TaskLine};

/// Earlier lines of a task that are shown.
const TAIL: usize = 10_000;
/// How long the rest of the output of an ended task is waited for. Its node may be gone.
const REST_WAIT: Duration = Duration::from_secs(5);

/// The logs that are being read.
#[derive(Default)]
pub(super) struct TaskOutput {
    seen: BTreeSet<String>,
    /// Each with its task's id and what stands before its lines.
    open: Vec<(String, String, BoxStream<'static, TaskLine>)>,
}

impl TaskOutput {
    /// Begins to read the log of a task that has started, unless it is known.
    pub(super) async fn follow(&mut self, client: &Client, task: &str, prefix: String) {
        if self.seen.insert(task.to_owned())
            && let Ok(lines) = client.task_lines(&format!("/tasks/{task}"), TAIL).await
        {
            self.open.push((task.to_owned(), prefix, lines.fuse().boxed()));
        }
    }

    /// The lines that have arrived. Of tasks that have ended, it returns all the rest.
    pub(super) async fn lines(&mut self, has_ended: impl Fn(&str) -> bool) -> Vec<String> {
        let mut lines = Vec::new();
        for (task, prefix, log) in &mut self.open {
            let ended = has_ended(task);
            while let Some(line) = match ended {
                true => tokio::time::timeout(REST_WAIT, log.next()).await.ok().flatten(),
                false => log.next().now_or_never().flatten(),
            } {
                lines.push(format!("{prefix}{}", line.text));
            }
        }
        self.open.retain(|(task, ..)| !has_ended(task));
        lines
    }
}
