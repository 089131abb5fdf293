//! Recognises services whose tasks have ended and are not restarted: scripts, and servers without a restart policy.

use skep_client::{Client, Failure};
use skep_rest::{Service, Task};

use super::exec::wanted_tasks;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ServiceExit {
    Completed,
    Failed,
}

impl ServiceExit {
    /// None if some task runs or is going to.
    pub(super) async fn of(client: &Client, service: &Service) -> Result<Option<Self>, Failure> {
        if !may_end(service) {
            return Ok(None);
        }
        let tasks = wanted_tasks(client, &service.id).await?;
        let all = |states: &[&str]| {
            !tasks.is_empty() && tasks.iter().all(|task: &Task| states.contains(&task.status.known_state()))
        };
        Ok(all(&["complete"])
            .then_some(Self::Completed)
            .or(all(&["complete", "failed", "rejected"]).then_some(Self::Failed)))
    }
}

/// Leaves out the scripts that have completed, and the migrations that others wait for. Restarting their stack, or stopping and
/// starting it, would run them again.
pub(super) async fn without_scripts(client: &Client, stack: &[Service]) -> Result<Vec<Service>, Failure> {
    let mut others = Vec::new();
    for service in stack {
        let mut dependencies = stack.iter().flat_map(|it| it.spec.depends_on.iter().flatten());
        let is_awaited = dependencies
            .any(|it| it.service == service.spec.name && it.condition == "service_completed_successfully");
        if ServiceExit::of(client, service)
            .await?
            .is_none_or(|ended| ended == ServiceExit::Failed && !is_awaited)
        {
            others.push(service.clone());
        }
    }
    Ok(others)
}

fn may_end(Service { spec, .. }: &Service) -> bool {
    spec.mode.as_ref().is_some_and(|mode| mode.replicated.is_some())
        && spec.task_template.restart_policy.as_ref().is_some_and(|policy| policy.condition != "any")
}
