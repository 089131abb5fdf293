//! Waits until services have converged, or until tasks are gone.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use skep_client::{Client, Failure, Filters, Query};
use skep_model::ServiceId;
use skep_rest::{Service, Task};

use super::assess::{ServiceProgress, assess};
use super::baseline::Baseline;
use super::data::DataBefore;
use super::display::ProgressDisplay;
use super::patience::Patience;
use super::retry;
use super::revision::Revision;
use super::stability::Stability;
use super::task_output::TaskOutput;
use super::tasks::{has_ended, has_started};
use crate::output;

/// Time between two polls.
pub(crate) const POLL_PERIOD: Duration = Duration::from_millis(150);
/// The exit code after Ctrl-C, as in shells.
const INTERRUPTED: u8 = 130;
/// How long services must keep the same running tasks to count as converged. A program that exits at once is
/// also running for a moment.
const STEADY_FOR: Duration = Duration::from_millis(600);
/// The same for a service that has just crashed.
const STEADY_AFTER_CRASH: Duration = Duration::from_secs(5);

/// What to wait for.
pub(crate) struct Goal {
    /// Filters that select the services.
    pub(crate) services: Filters,
    /// Filters that select the tasks.
    pub(crate) tasks: Filters,
    /// Names of services to ignore.
    left_out: Vec<String>,
    baseline: Baseline,
    /// Set if the leader decides when the wait is over.
    revision: Option<Revision>,
    /// How long the services must be stable.
    steady_for: Duration,
    pub(crate) timeout: Duration,
    pub(crate) quiet: bool,
}

impl Goal {
    /// Waits for all services of a stack.
    pub(crate) async fn stack(
        client: &Client,
        name: &str,
        timeout: Duration,
        quiet: bool,
    ) -> Result<Self, Failure> {
        let filters = Filters::default().with_stack(name);
        Self::of(client, filters.clone(), filters, timeout, quiet).await
    }

    /// Waits for one service, by id.
    pub(crate) async fn service(
        client: &Client,
        id: &str,
        timeout: Duration,
        quiet: bool,
    ) -> Result<Self, Failure> {
        let (services, tasks) = (Filters::default().with("id", id), Filters::default().with("service", id));
        let tasks = steps_id(id).into_iter().fold(tasks, |tasks, steps| tasks.with("service", &steps));
        Self::of(client, services, tasks, timeout, quiet).await
    }

    /// Waits for a service that was just created, by id.
    pub(crate) fn new_service(id: &str, timeout: Duration, quiet: bool) -> Self {
        let (services, tasks) = (Filters::default().with("id", id), Filters::default().with("service", id));
        let (left_out, baseline) = (Vec::new(), Baseline::default());
        Self { services, tasks, left_out, baseline, revision: None, steady_for: STEADY_FOR, timeout, quiet }
    }

    /// Requires the services to be stable for at least this long.
    #[must_use]
    pub(crate) fn watched_for(self, time: Duration) -> Self {
        Self { steady_for: time.max(STEADY_FOR), ..self }
    }

    /// Ignores the services that a deployment has kept, and waits until those that it has pruned are gone.
    pub(crate) fn leave_out(&mut self, names: Vec<String>) {
        self.baseline.prunes = true;
        self.left_out = names;
    }

    /// Waits until this revision of the stack has an outcome, instead of judging each service.
    pub(crate) fn follow_revision(&mut self, stack: &str, number: u64) {
        self.revision = Some(Revision { stack: stack.to_owned(), number });
    }

    /// Treats a completed rollback as a success, if one is paused now.
    pub(crate) fn resuming(&mut self) {
        self.baseline.is_rollback =
            self.baseline.updates.values().any(|update| update.state == "rollback_paused");
    }

    /// Treats a completed rollback as a success.
    #[must_use]
    pub(crate) fn rolling_back(mut self) -> Self {
        self.baseline.is_rollback = true;
        self
    }

    /// Waits for the tasks of the release that runs, even if a newer one waits or has failed.
    #[must_use]
    pub(crate) fn operating(mut self) -> Self {
        self.baseline.is_operating = true;
        self
    }

    /// As Compose does, accepts a service that has not been healthy before and is not now.
    #[must_use]
    pub(crate) fn allowing_unhealthy(mut self) -> Self {
        self.baseline.allows_unhealthy = true;
        self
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
            steady_for: STEADY_FOR,
            timeout,
            quiet,
        };
        let (tasks, services) = (goal.tasks(client).await?, goal.services(client).await?);
        goal.baseline.data = Box::pin(DataBefore::of(client, &services, &tasks)).await;
        let running = tasks.iter().filter(|task| task.status.known_state() == "running");
        goal.baseline.healthy = running.map(|task| task.service_id.clone()).collect();
        goal.baseline.tasks = tasks.into_iter().map(|task| task.id).collect();
        let updates = services.into_iter();
        goal.baseline.updates =
            updates.filter_map(|service| Some((service.id, service.update_status?))).collect();
        Ok(goal)
    }

    async fn services(&self, client: &Client) -> Result<Vec<Service>, Failure> {
        let query = Query::new("/services").with_some("filters", self.services.json().as_deref());
        let query = query.with_flag("status", true);
        Ok(retry::get::<Option<Vec<Service>>>(client, query.as_str()).await?.unwrap_or_default())
    }

    async fn tasks(&self, client: &Client) -> Result<Vec<Task>, Failure> {
        let query = Query::new("/tasks").with_some("filters", self.tasks.json().as_deref());
        Ok(retry::get::<Option<Vec<Task>>>(client, query.as_str()).await?.unwrap_or_default())
    }

    /// Also begins to read the output of new `pre_start` steps, and returns the lines that have arrived.
    async fn look(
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
        let is_released = all.iter().all(|service| service.converged);
        all.extend(pruned.into_iter().map(|service| ServiceProgress {
            converged: !is_released,
            phase: "removed when the release has succeeded".into(),
            no_node: None,
            ending: None,
            ..assessed(service)
        }));
        Ok((all, lines))
    }
}

/// What the tasks of a service's steps have as their service.
pub(crate) fn steps_id(service: &str) -> Option<String> {
    Some(service.parse::<ServiceId>().ok()?.steps().to_string())
}

/// Waits until every service has all tasks running, its job completed, and its update finished.
///
/// # Errors
/// - `NotConverged` if tasks keep failing, with a task and its error.
/// - `RolledBack` or `Paused` if an update fails.
/// - `TimedOut` with what is missing.
pub(crate) async fn converge(client: &Client, goal: &Goal) -> Result<(), Failure> {
    follow(client, goal).await.map_err(|failure| match failure {
        // Exit code 1 would say that nothing has changed.
        Failure::Daemon { status: 401, message, .. } => Failure::TimedOut(format!(
            "The change was accepted, and the swarm keeps working on it. Cannot wait for it: {message}"
        )),
        other => {
            client.may_have_changed();
            other
        }
    })
}

async fn follow(client: &Client, goal: &Goal) -> Result<(), Failure> {
    let deadline = Instant::now() + goal.timeout;
    let mut display = ProgressDisplay::new(goal.quiet);
    let (mut steady, mut patience) = (Stability::default(), Patience::default());
    let mut interrupted = std::pin::pin!(tokio::signal::ctrl_c());
    let mut steps = TaskOutput::default();
    loop {
        let decided = match &goal.revision {
            Some(revision) => Some(revision.has_succeeded(client).await),
            None => None,
        };
        let (services, output) = Box::pin(goal.look(client, &mut steps)).await?;
        display.insert(&output)?;
        display.show(&services)?;
        let ending = services
            .iter()
            .find_map(|it| it.ending.clone().filter(|ending| decided.is_none() || ending.is_by_user()));
        if let Some(ending) = ending {
            return Err(ending.into());
        }
        let is_suspect = services.iter().any(|service| service.has_crashed);
        let steady_for = if is_suspect { goal.steady_for.max(STEADY_AFTER_CRASH) } else { goal.steady_for };
        let is_steady = steady.look(Instant::now(), &services).is_some_and(|time| time >= steady_for);
        if decided.transpose()?.unwrap_or(is_steady) {
            let services = goal.services(client).await?;
            for name in services
                .iter()
                .filter(|it| it.proven_spec.is_some() && it.update_status.is_some())
                .map(|it| &it.spec.name)
                .filter(|_| goal.baseline.is_operating)
            {
                output::warning(&format!(
                    "WARNING: the newest release of {name} is not live. More: skep why {name}"
                ));
            }
            let updated = super::skipped::updated(&services, &goal.baseline);
            if !updated.is_empty() {
                Box::pin(super::skipped::warn(client, &updated, &goal.tasks(client).await?)).await?;
            }
            return goal.baseline.data.compare(client, &services).await;
        }
        if goal.baseline.allows_unhealthy && goal.revision.is_none() && warn_if_only_unhealthy(&services) {
            return Ok(());
        }
        let waiting = patience.look(Instant::now(), &services);
        if !waiting.is_empty() && goal.revision.is_none() {
            return without_node(&waiting);
        }
        if Instant::now() >= deadline {
            return Err(timed_out(&services, goal.timeout));
        }
        tokio::select! {
            biased;
            _ = interrupted.as_mut() => {
                output::warning("The swarm keeps working on it; \"skep service ls\" shows the progress");
                return Err(Failure::Ended(INTERRUPTED));
            }
            () = tokio::time::sleep(POLL_PERIOD) => {}
        }
    }
}

/// Returns whether failing health checks are all that is left.
fn warn_if_only_unhealthy(services: &[ServiceProgress]) -> bool {
    let open = services.iter().filter(|it| !it.converged).map(|it| Some((&it.name, it.unhealthy.as_ref()?)));
    let all = open.collect::<Option<Vec<_>>>().unwrap_or_default();
    for (name, message) in &all {
        output::warning(&format!(
            "WARNING: service {name} has started, but is {message}\nIt keeps running. If it does not get healthy, correct its \
             healthcheck in the compose file."
        ));
    }
    !all.is_empty()
}

/// Ends the wait for services that have no node. A global service without a node has all tasks that it wants.
fn without_node(waiting: &[&ServiceProgress]) -> Result<(), Failure> {
    let reported = waiting.iter().map(|service| {
        format!("Service {}: {}", service.name, service.no_node.as_ref().map_or("", |it| &it.why))
    });
    let reported = reported.collect::<Vec<_>>().join("\n");
    if waiting.iter().all(|service| service.count.wanted == 0) {
        output::warning(&reported);
        return Ok(());
    }
    let waits_for_other =
        |service: &&ServiceProgress| service.no_node.as_ref().is_some_and(|it| it.awaits_event);
    let event = if waiting.iter().all(waits_for_other) { "that has happened" } else { "a node fits" };
    Err(Failure::TimedOut(format!("{reported}\nIts tasks start as soon as {event}, without another command")))
}

fn timed_out(services: &[ServiceProgress], timeout: Duration) -> Failure {
    let seconds = timeout.as_secs();
    let missing: Vec<&ServiceProgress> = services.iter().filter(|service| !service.converged).collect();
    let Some(first) = missing.first() else {
        return Failure::TimedOut(format!("The tasks were not stable within {seconds} s"));
    };
    let reported = missing.iter().map(|ServiceProgress { name, count, phase, .. }| {
        let what = if count.is_job { "completions" } else { "tasks" };
        format!("{name} has {} of {} {what} ({phase})", count.done, count.wanted)
    });
    let reported: Vec<String> = reported.collect();
    Failure::TimedOut(format!(
        "Not ready after {seconds} s: {}. The swarm keeps working on it. More: skep why {}",
        reported.join("; "),
        first.name
    ))
}

/// Waits until none of these tasks runs any more.
///
/// # Errors
/// `TimedOut` with the number of tasks left.
pub(crate) async fn gone(client: &Client, tasks: &Filters, timeout: Duration) -> Result<(), Failure> {
    let deadline = Instant::now() + timeout;
    let query = Query::new("/tasks").with_some("filters", tasks.json().as_deref());
    loop {
        let tasks = retry::get::<Option<Vec<Task>>>(client, query.as_str()).await?.unwrap_or_default();
        let left = tasks.iter().filter(|task| !has_ended(task)).count();
        if left == 0 {
            return Ok(());
        }
        if Instant::now() >= deadline {
            let things = if left == 1 { "1 task is".to_owned() } else { format!("{left} tasks are") };
            return Err(Failure::TimedOut(format!(
                "{things} not gone after {} s; they are still being stopped: skep ps shows them",
                timeout.as_secs()
            )));
        }
        tokio::time::sleep(POLL_PERIOD).await;
    }
}
