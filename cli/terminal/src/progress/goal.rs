//! What a command waits for, and one look at how far that has come.

use std::collections::BTreeMap;
use std::time::Duration;

use skep_client::{Client, Failure, Filters, Query};
use skep_model::ServiceId;
use skep_rest::{Service, Task};

use super::assess::{ServiceProgress, assess};
use super::baseline::Baseline;
use super::data::DataBefore;
use super::ending::is_stopped;
use super::retry;
use super::revision::Revision;
use super::task_output::TaskOutput;
use super::tasks::{has_ended, has_started};

/// How long services must keep the same running tasks to count as converged. A program that exits at once is
/// also running for a moment.
const STEADY_FOR: Duration = Duration::from_millis(600);

/// What to wait for.
#[derive(Debug)]
pub struct Goal {
    /// Filters that select the services.
    pub(crate) services: Filters,
    /// Filters that select the tasks.
    pub(crate) tasks: Filters,
    /// Names of services to ignore.
    left_out: Vec<String>,
    pub(super) baseline: Baseline,
    /// Set if the leader decides when the wait is over.
    pub(super) revision: Option<Revision>,
    pub(super) addresses_of: Option<String>,
    /// How long the services must be stable.
    pub(super) steady_for: Duration,
    pub(crate) timeout: Duration,
    /// Whether the timeout begins again while a `pre_start` step runs. A step has a limit of its own.
    pub outlasts_steps: bool,
    pub(crate) quiet: bool,
}

impl Goal {
    /// Waits for all services of a stack.
    pub async fn stack(client: &Client, name: &str, timeout: Duration, quiet: bool) -> Result<Self, Failure> {
        let filters = Filters::default().with_stack(name);
        Self::of(client, filters.clone(), filters, timeout, quiet).await
    }

    /// The paths that one look at a stack reads, for [`Client::read_ahead`].
    pub fn reads(stack: &str) -> Vec<String> {
        let filters = Filters::default().with_stack(stack);
        vec![services_path(&filters), tasks_path(&filters)]
    }

    /// Waits for one service, by id.
    pub async fn service(client: &Client, id: &str, timeout: Duration, quiet: bool) -> Result<Self, Failure> {
        let (services, tasks) = (Filters::default().with("id", id), Filters::default().with("service", id));
        let tasks = steps_id(id).into_iter().fold(tasks, |tasks, steps| tasks.with("service", &steps));
        Self::of(client, services, tasks, timeout, quiet).await
    }

    /// Waits for a service that was just created, by id.
    pub fn new_service(id: &str, timeout: Duration, quiet: bool) -> Self {
        let (services, tasks) = (Filters::default().with("id", id), Filters::default().with("service", id));
        let (left_out, baseline) = (Vec::new(), Baseline::default());
        Self {
            services,
            tasks,
            left_out,
            baseline,
            revision: None,
            addresses_of: None,
            steady_for: STEADY_FOR,
            timeout,
            outlasts_steps: false,
            quiet,
        }
    }

    /// Requires the services to be stable for at least this long.
    #[must_use]
    pub fn watched_for(self, time: Duration) -> Self {
        Self { steady_for: time.max(STEADY_FOR), ..self }
    }

    /// For a command that has started no task. A service that has crashed lately is still watched.
    pub fn without_watching(self) -> Self {
        Self { steady_for: Duration::ZERO, ..self }
    }

    /// Ignores the services that a deployment has kept, and waits until those that it has pruned are gone.
    pub fn leave_out(&mut self, names: Vec<String>) {
        self.baseline.prunes = true;
        self.left_out = names;
    }

    /// Waits until this revision of the stack has an outcome, instead of judging each service.
    pub fn follow_revision(&mut self, stack: &str, number: u64, has_policy: bool) {
        self.revision = Some(Revision { stack: stack.to_owned(), number, has_policy });
        self.baseline.follows_revision = true;
    }

    /// Prints the stack's URLs as soon as its tasks run, while the leader may still be monitoring them.
    pub fn print_addresses_of(&mut self, stack: &str) {
        self.addresses_of = Some(stack.to_owned());
    }

    /// Also waits for the `pre_start` steps that a rotation runs, and fails with them.
    #[must_use]
    pub fn rotating(mut self) -> Self {
        self.baseline.is_rotating = true;
        self.operating()
    }

    /// Treats a completed rollback as a success, if one is paused now.
    pub fn resuming(&mut self) {
        self.baseline.is_rollback =
            self.baseline.updates.values().any(|update| update.state == "rollback_paused");
    }

    /// Treats a completed rollback as a success.
    #[must_use]
    pub fn rolling_back(mut self) -> Self {
        self.baseline.is_rollback = true;
        self
    }

    /// Waits for the tasks of the release that runs, even if a newer one waits or has failed.
    #[must_use]
    pub fn operating(mut self) -> Self {
        self.baseline.is_operating = true;
        self
    }

    /// As Compose does, accepts a service that has not been healthy before and is not now.
    #[must_use]
    pub fn allowing_unhealthy(mut self) -> Self {
        self.baseline.allows_unhealthy = true;
        self
    }

    pub(super) fn has_policy(&self) -> bool {
        self.revision.as_ref().is_some_and(|revision| revision.has_policy)
    }

    async fn of(
        client: &Client,
        services: Filters,
        tasks: Filters,
        timeout: Duration,
        quiet: bool,
    ) -> Result<Self, Failure> {
        let (left_out, baseline) = (Vec::new(), Baseline::default());
        let mut goal = Self {
            services,
            tasks,
            left_out,
            baseline,
            revision: None,
            addresses_of: None,
            steady_for: STEADY_FOR,
            timeout,
            outlasts_steps: false,
            quiet,
        };
        let (tasks, services) = (goal.tasks(client).await?, goal.services(client).await?);
        goal.baseline.data = Box::pin(DataBefore::of(client, &services, &tasks)).await;
        let running = tasks.iter().filter(|task| task.status.known_state() == "running");
        goal.baseline.healthy = running.map(|task| task.service_id.clone()).collect();
        goal.baseline.tasks = tasks.into_iter().map(|task| task.id).collect();
        goal.baseline.stopped = services.iter().filter(|it| is_stopped(it)).map(|it| it.id.clone()).collect();
        let updates = services.into_iter();
        goal.baseline.updates =
            updates.filter_map(|service| Some((service.id, service.update_status?))).collect();
        Ok(goal)
    }

    pub(super) async fn services(&self, client: &Client) -> Result<Vec<Service>, Failure> {
        Ok(retry::get::<Option<Vec<Service>>>(client, &services_path(&self.services))
            .await?
            .unwrap_or_default())
    }

    pub(super) async fn tasks(&self, client: &Client) -> Result<Vec<Task>, Failure> {
        Ok(retry::get::<Option<Vec<Task>>>(client, &tasks_path(&self.tasks)).await?.unwrap_or_default())
    }

    /// Also begins to read the output of new `pre_start` steps, and returns the lines that have arrived.
    pub(super) async fn look(
        &self,
        client: &Client,
        steps: &mut TaskOutput,
    ) -> Result<(Vec<ServiceProgress>, Vec<String>), Failure> {
        let mut services = self.services(client).await?;
        services.retain(|service| !self.left_out.contains(&service.spec.name));
        services.sort_by(|one, other| one.spec.name.cmp(&other.spec.name));
        let tasks = self.tasks(client).await?;
        let owners: BTreeMap<String, &String> =
            services.iter().filter_map(|it| Some((steps_id(&it.id)?, &it.spec.name))).collect();
        let new = tasks
            .iter()
            .filter(|task| has_started(task) && !self.baseline.tasks.contains(&task.id) && !self.quiet);
        let mut new: Vec<(&Task, &&String)> =
            new.filter_map(|task| Some((task, owners.get(&task.service_id)?))).collect();
        new.sort_by_key(|(task, _)| &task.created_at);
        for (task, name) in new {
            steps.follow(client, &task.id, format!("{name} pre_start {} | ", task.slot)).await;
        }
        let lines = steps.lines(|id| tasks.iter().all(|task| task.id != id || has_ended(task))).await;
        let assessed = |service| assess(service, &tasks, &self.baseline);
        let (pruned, others): (Vec<_>, Vec<_>) =
            services.iter().partition(|it| it.pruned && self.baseline.prunes);
        let mut all: Vec<_> = others.into_iter().map(assessed).collect();
        // Those that wait for a migration need nobody's help while it runs.
        if super::patience::is_migrating(&services) {
            all.iter_mut().for_each(|service| service.no_node = None);
        }
        let is_released = all.iter().all(|service| service.converged || service.is_waiting_for_stack);
        all.extend(pruned.into_iter().map(|service| ServiceProgress {
            converged: false,
            is_waiting_for_stack: !is_released,
            has_verdict: false,
            phase: "removed when the release has succeeded".into(),
            no_node: None,
            ending: None,
            ..assessed(service)
        }));
        Ok((all, lines))
    }
}

fn services_path(filters: &Filters) -> String {
    Query::new("/services")
        .with_some("filters", filters.json().as_deref())
        .with_flag("status", true)
        .as_str()
        .to_owned()
}

fn tasks_path(filters: &Filters) -> String {
    Query::new("/tasks").with_some("filters", filters.json().as_deref()).as_str().to_owned()
}

/// What the tasks of a service's steps have as their service.
pub fn steps_id(service: &str) -> Option<String> {
    Some(service.parse::<ServiceId>().ok()?.steps().to_string())
}
