//! Warns of services that are restarted after a clean exit only because they have no restart policy.

use std::time::Duration;

use skep_client::{Client, Filters, Query};
use skep_compose::Outline;
use skep_model::{RestartCondition, ServiceSpec, StackSpec};
use skep_rest::Task;

use crate::output;
use crate::output::age_of;
use crate::progress::POLL_PERIOD;

/// How long a task is watched that may be a one-time script.
const WATCHED: Duration = Duration::from_secs(3);

/// The services without a policy of which nothing says that they are servers.
#[derive(Debug)]
pub(crate) struct CleanExits(Vec<String>);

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
        Self(stack.services.iter().filter(may_end).map(|spec| spec.name.clone()).collect())
    }

    pub(crate) async fn warn(&self, client: &Client) {
        let deadline = tokio::time::Instant::now() + WATCHED;
        for name in &self.0 {
            if has_exited(client, name, deadline).await {
                output::warning(&format!(
                    "WARNING: service {name} exits with code 0 and is started again and again. Set restart: \"no\" to run it once, \
                     or restart: always if that is intended."
                ));
            }
        }
    }
}

async fn has_exited(client: &Client, service: &str, deadline: tokio::time::Instant) -> bool {
    let query = Query::new("/tasks")
        .with_some("filters", Filters::default().with("service", service).json().as_deref());
    // The deployment has succeeded, whatever becomes of this hint.
    while let Ok(tasks) = client.get::<Vec<Task>>(query.as_str()).await {
        let Some(newest) = tasks.iter().max_by_key(|task| &task.created_at) else { break };
        if tasks.iter().any(|task| task.status.known_state() == "complete" && task.spec == newest.spec) {
            return true;
        }
        let is_first = tasks.iter().all(|task| task.desired_state == "running");
        if !is_first || age_of(&newest.status.timestamp) >= WATCHED || tokio::time::Instant::now() >= deadline
        {
            break;
        }
        tokio::time::sleep(POLL_PERIOD).await;
    }
    false
}
