//! Follows the tasks that take over from those of a drained node.

use std::collections::{BTreeMap, BTreeSet};

use skep_client::{Client, Failure, Filters, Query};
use skep_rest::{Service, Task};
use skep_terminal::progress::get_patiently;

/// After this many failed tasks in one slot, the wait ends.
const FAILURES_MAX: usize = 3;

#[derive(Debug, Default)]
pub(super) struct Successors {
    node: String,
    /// The slots that ran on the node, by the id of their service.
    slots: BTreeMap<String, BTreeSet<u32>>,
    /// The tasks that have failed, by id, with their service and slot; none if that was before the drain.
    failed: BTreeMap<String, Option<(String, u32)>>,
}

/// One line for each slot that no other node serves yet.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct PendingSlots {
    pub(super) waiting: Vec<String>,
    /// Those that no node can take.
    pub(super) unplaced: Vec<String>,
    /// Whether that leaves a service without any running task.
    pub(super) is_outage: bool,
}

impl Successors {
    /// Notes what runs on the node before it is drained.
    pub(super) async fn of(client: &Client, node: &str) -> Result<Self, Failure> {
        let mut own = Self { node: node.to_owned(), ..Self::default() };
        for task in tasks(client, &Filters::default().with("node", node)).await?.into_iter().filter(runs) {
            own.slots.entry(task.service_id).or_default().insert(task.slot);
        }
        own.failed =
            own.read(client).await?.1.into_iter().filter(has_failed).map(|task| (task.id, None)).collect();
        Ok(own)
    }

    /// # Errors
    /// If the tasks of a service that has yet to move keep failing.
    pub(super) async fn look(&mut self, client: &Client) -> Result<PendingSlots, Failure> {
        let (services, tasks) = self.read(client).await?;
        let mut left = PendingSlots::default();
        for service in services {
            let own: Vec<&Task> = tasks.iter().filter(|task| task.service_id == service.id).collect();
            let before = left.waiting.len();
            self.judge(&service, &own, &mut left);
            if let Some(task) = self.keeps_failing(&own).filter(|_| left.waiting.len() > before) {
                return Err(Failure::NotConverged(format!(
                    "The drain waits for {0}, whose task {0}.{1} keeps failing: {2}\nTasks that are still on the node keep running, and \
                     the managers keep trying. More: skep why {0}",
                    service.spec.name, task.slot, task.status.err
                )));
            }
        }
        Ok(left)
    }

    fn judge(&self, service: &Service, tasks: &[&Task], left: &mut PendingSlots) {
        let name = &service.spec.name;
        let is_here = |task: &Task| task.node_id == self.node;
        if service.job_status.is_some() {
            let job = format!("{name}: waiting for the job to finish (\"skep job stop {name}\" ends it)");
            return left.waiting.extend(tasks.iter().any(|task| is_here(task) && runs(task)).then_some(job));
        }
        for slot in self.slots.get(&service.id).into_iter().flatten().filter(|slot| **slot != 0) {
            let wanted = || {
                tasks.iter().filter(|it| {
                    it.slot == *slot && ["ready", "running"].contains(&it.desired_state.as_str())
                })
            };
            let stays = wanted().any(|task| is_here(task) && runs(task));
            let next = wanted()
                .filter(|task| !is_here(task))
                .max_by_key(|task| (runs(task), !task.node_id.is_empty()));
            match next.map(|task| (task.status.known_state(), &task.status.err)) {
                None | Some(("running" | "complete", _)) if !stays => {}
                None => left.waiting.push(format!("{name}.{slot}: waiting for its turn")),
                Some(("pending" | "failed" | "rejected", error)) if !stays => {
                    left.unplaced
                        .push(format!("{name}.{slot} has stopped, and does not run elsewhere: {error}"));
                    left.is_outage |= !tasks.iter().any(|task| runs(task));
                }
                Some((state, _)) => left.waiting.push(format!("{name}.{slot}: its successor is {state}")),
            }
        }
    }

    /// The last failure in a slot that has had too many.
    fn keeps_failing<'t>(&mut self, tasks: &[&'t Task]) -> Option<&'t Task> {
        let place = |task: &Task| Some((task.service_id.clone(), task.slot));
        let failed = || tasks.iter().copied().filter(|task| has_failed(task));
        for task in failed() {
            self.failed.entry(task.id.clone()).or_insert_with(|| place(task));
        }
        let count = |place| self.failed.values().filter(|other| **other == place).count();
        failed().filter(|task| count(place(task)) >= FAILURES_MAX).max_by_key(|task| &task.created_at)
    }

    async fn read(&self, client: &Client) -> Result<(Vec<Service>, Vec<Task>), Failure> {
        let mut services =
            get_patiently::<Option<Vec<Service>>>(client, "/services").await?.unwrap_or_default();
        services.retain(|service| self.slots.contains_key(&service.id));
        let filters = services.iter().fold(Filters::default(), |all, it| all.with("service", &it.id));
        let tasks = if services.is_empty() { Vec::new() } else { tasks(client, &filters).await? };
        Ok((services, tasks))
    }
}

pub(super) async fn tasks(client: &Client, filters: &Filters) -> Result<Vec<Task>, Failure> {
    let query = Query::new("/tasks").with_some("filters", filters.json().as_deref());
    Ok(get_patiently::<Option<Vec<Task>>>(client, query.as_str()).await?.unwrap_or_default())
}

fn runs(task: &Task) -> bool {
    task.status.known_state() == "running" && ["running", "complete"].contains(&task.desired_state.as_str())
}

fn has_failed(task: &Task) -> bool {
    matches!(task.status.known_state(), "failed" | "rejected")
}
