//! Follows a task to its successors.

use skep_client::{Client, Failure};
use skep_rest::Task;
use skep_workload_commands::names::task_named;
use skep_workload_commands::service::exec::wanted_tasks;
use skep_workload_commands::service::one;

/// The place of a task in its service: its slot, or its node if it has no slot.
pub(super) struct ForwardTarget {
    service: String,
    first: Task,
}

impl ForwardTarget {
    /// The place of the task that a name means.
    pub(super) async fn named(client: &Client, name: &str) -> Result<Self, Failure> {
        let first = task_named(client, name).await?;
        Ok(Self { service: one(client, &first.service_id).await?.spec.name, first })
    }

    /// `SERVICE.SLOT` or `SERVICE.NODE`.
    pub(super) fn name(&self) -> String {
        match self.first.slot {
            0 => format!("{}.{}", self.service, self.first.node_id),
            slot => format!("{}.{slot}", self.service),
        }
    }

    /// The id of the task that is in this place now.
    pub(super) async fn task(&self, client: &Client) -> Result<String, Failure> {
        // By name, because the service may have been removed and created again.
        let tasks = wanted_tasks(client, &self.service).await?;
        self.choose(&tasks).map(|task| task.id.clone()).ok_or_else(|| {
            Failure::Invalid(format!("it has no running task; see: skep service ps {}", self.service))
        })
    }

    /// A task that is only starting is taken if there is no other: its health check may be what the user looks into.
    fn choose<'t>(&self, tasks: &'t [Task]) -> Option<&'t Task> {
        let Task { id, slot, node_id, .. } = &self.first;
        let here = tasks.iter().filter(|task| task.slot == *slot && (*slot != 0 || task.node_id == *node_id));
        let alive = here
            .filter(|task| task.status.known_state() == "running" || task.status.known_state() == "starting");
        alive.max_by_key(|task| (task.status.known_state() == "running", task.id == *id, &task.created_at))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn task(id: &str, slot: u32, node: &str, state: &str) -> Task {
        let mut task = Task { id: id.into(), slot, node_id: node.into(), ..Task::default() };
        task.status.state = state.into();
        task
    }

    #[test]
    fn connections_stay_in_the_slot_or_on_the_node() {
        let chosen = |slot, tasks: &[Task]| {
            let target = ForwardTarget { service: "db".into(), first: task("first", slot, "a", "running") };
            target.choose(tasks).map(|task| task.id.clone()).unwrap_or_default()
        };
        let other = || task("other", 2, "a", "running");
        assert_eq!(chosen(1, &[other(), task("next", 1, "b", "running")]), "next");
        assert_eq!(chosen(1, &[other(), task("next", 1, "b", "preparing")]), "");
        assert_eq!(
            chosen(1, &[task("first", 1, "a", "running"), task("canary", 1, "b", "running")]),
            "first"
        );
        assert_eq!(
            chosen(1, &[task("second", 1, "a", "running"), task("third", 1, "b", "starting")]),
            "second"
        );
        assert_eq!(chosen(0, &[task("next", 0, "a", "running"), task("other", 0, "b", "running")]), "next");
    }
}
