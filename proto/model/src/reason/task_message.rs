//! What a task is doing.

use super::Redactable;
use super::table::reasons;
use crate::TaskId;

reasons! {
    /// What a task is doing, or did last. The messages for plain states are Docker's.
    #[derive(Default)]
    TaskMessage, TaskMessageKind;

    #[default]
    None = "" => ("");
    Created = "created" => ("created");
    Pending = "pending" => ("pending task scheduling");
    Assigned = "assigned" => ("scheduler assigned task to node");
    Accepted = "accepted" => ("accepted");
    Preparing = "preparing" => ("preparing");
    Prepared = "prepared" => ("prepared");
    Starting = "starting" => ("starting");
    Started = "started" => ("started");
    Finished = "finished" => ("finished");
    Shutdown = "shutdown" => ("shutdown");
    Orphaned = "orphaned" => ("orphaned");

    /// `total` is 0 until the image's size is known.
    Pulling { image: String, bytes: u64, total: u64 } = "pulling" => ("pulling {image}{}", progress(*bytes, *total));
    Fetching { image: String, bytes: u64, total: u64 } = "fetching"
        => ("getting {image} from other nodes{}", progress(*bytes, *total));
    PullBackoff { image: String, error: String } = "pull-backoff" => ("waiting to pull {image} again: {error}");
    WaitingForVolume { task: TaskId, volume: String } = "waiting-for-volume"
        => ("waiting for task {task} to stop, which writes to volume {volume}");
    WaitingForHealth = "waiting-for-health" => ("waiting for its health check to pass");
    /// It is left running, as under Compose.
    NeverHealthy { output: Redactable } = "never-healthy" => ("waiting for its health check, which fails: {output}");
    WaitingForPort { awaited: String } = "waiting-for-port" => ("waiting for {awaited}");
    /// Its time to become ready is over, and it is left running.
    NotReady { awaited: String } = "not-ready" => ("not ready in time, and still waiting for {awaited}");
    StartedWithoutPort { awaited: String } = "started-without-port" => ("started without {awaited}");
    ProcessesKilled { count: u64 } = "processes-killed" => ("the kernel has killed {count} of its processes because memory ran out");
    Paused = "paused" => ("its container is paused");
    /// It has been healthy, and is left running because no other task would take its place.
    Unhealthy { output: Redactable } = "unhealthy" => ("its health check fails: {output}");
    RestartedLocally { times: u32 } = "restarted-locally" => ("restarted by its node while no manager answered ({times} in all)");

    /// A message of another version.
    Other { text: Redactable } = "other" => ("{text}");
}

impl TaskMessageKind {
    /// Whether it says what a starting task waits for.
    pub fn is_waiting(self) -> bool {
        matches!(self, Self::WaitingForVolume | Self::WaitingForHealth | Self::WaitingForPort)
            || self.is_overdue()
    }

    /// Whether a starting task has missed its deadline, and is left running.
    pub fn is_overdue(self) -> bool {
        matches!(self, Self::NeverHealthy | Self::NotReady)
    }
}

fn progress(bytes: u64, total: u64) -> String {
    let done = bytes.div_ceil(1_000_000);
    let all = total.div_ceil(1_000_000);
    if total == 0 { String::new() } else { format!(": {done} of {all} MB") }
}
