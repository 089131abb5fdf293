//! Warns of services that are restarted after a clean exit only because they have no restart policy.

use std::time::{Duration, Instant};

use skep_client::{Client, Filters, Query};
use skep_compose::Outline;
use skep_model::{RestartCondition, ServiceSpec, StackSpec};
use skep_rest::Task;
use skep_terminal::output;
use skep_terminal::output::age_of;
use skep_terminal::progress::POLL_PERIOD;
use skep_terminal::stack_services::of_stack;

/// How long a task is watched that may be a one-time script.
const WATCHED: Duration = Duration::from_secs(3);

/// The services without a policy of which nothing says that they are servers.
#[derive(Debug)]
pub(crate) struct CleanExits {
    stack: String,
    services: Vec<String>,
}

impl CleanExits {
    pub(crate) fn of(stack: &StackSpec, outline: &Outline) -> Self {
        let may_end = |spec: &&ServiceSpec| {
            let mut dependencies = stack.services.iter().flat_map(|other| &other.depends_on);
            outline.without_restart.contains(&spec.name)
                && spec.task.restart.condition == RestartCondition::Any
                && !spec.mode.is_job()
                && spec.endpoint.ports.is_empty()
                && spec.routes.is_empty()
                && spec.task.container.health.is_none()
                && dependencies.all(|it| it.service != spec.name)
        };
        Self {
            stack: stack.name.clone(),
            services: stack.services.iter().filter(may_end).map(|spec| spec.name.clone()).collect(),
        }
    }

    /// The deployment has succeeded, whatever becomes of this hint.
    pub(crate) async fn warn(&self, client: &Client) {
        if self.services.is_empty() {
            return;
        }
        let deadline = Instant::now() + WATCHED;
        let mut watched = of_stack(client, &self.stack).await.unwrap_or_default();
        // The managers decide whether it gets the default policy.
        watched.retain(|service| {
            let policy = service.spec.task_template.restart_policy.as_ref();
            self.services.contains(&service.spec.name)
                && policy.is_none_or(|policy| policy.condition != "none")
        });
        let query = Query::new("/tasks")
            .with_some("filters", Filters::default().with_stack(&self.stack).json().as_deref());
        while let Ok(tasks) = client.get::<Vec<Task>>(query.as_str()).await {
            watched.retain(|service| {
                let exits = exits_cleanly(&Vec::from_iter(tasks.iter().filter(|task| task.service_id == service.id)));
                if exits == Some(true) {
                    output::warning(&format!(
                        "WARNING: service {} exits with code 0 and is started again and again. Set restart: \"no\" to run it once, \
                         or restart: always if that is intended.",
                        service.spec.name
                    ));
                }
                exits.is_none()
            });
            if watched.is_empty() || Instant::now() >= deadline {
                break;
            }
            tokio::time::sleep(POLL_PERIOD).await;
            client.forget();
        }
    }
}

/// Judges a service by its tasks; none while its first ones are too young to tell.
fn exits_cleanly(tasks: &[&Task]) -> Option<bool> {
    let Some(newest) = tasks.iter().max_by_key(|task| &task.created_at) else { return Some(false) };
    if tasks.iter().any(|task| task.status.known_state() == "complete" && task.spec == newest.spec) {
        return Some(true);
    }
    let is_first = tasks.iter().all(|task| task.desired_state == "running");
    if is_first && age_of(&newest.status.timestamp) < WATCHED { None } else { Some(false) }
}
