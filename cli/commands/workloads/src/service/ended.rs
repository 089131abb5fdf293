//! Recognises services whose tasks have ended and are not restarted: scripts, and servers without a restart policy.

use skep_client::{Client, Failure};
use skep_rest::{Service, Task};
use skep_terminal::output;

use super::exec::wanted_tasks;
use super::state::Change;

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

/// Whether one of its replicas is down and is not replaced. A server that has ended is down, whatever its exit code.
pub(super) async fn has_dead_replica(client: &Client, service: &Service) -> Result<bool, Failure> {
    let Ok(spec) = skep_model::ServiceSpec::try_from(service.spec.clone()) else { return Ok(false) };
    if spec.mode.is_job() || spec.mode.replicas() == Some(0) {
        return Ok(false);
    }
    Ok(wanted_tasks(client, &service.id).await?.iter().any(|task| match task.status.known_state() {
        "failed" | "rejected" => true,
        "complete" => spec.uses_ingress(),
        _ => false,
    }))
}

/// Leaves out the migrations and seeds. Restarting their stack, or stopping and starting it, would run them again.
pub(super) async fn without_scripts(
    client: &Client,
    stack: &[Service],
    change: Change,
) -> Result<Vec<Service>, Failure> {
    let mut others = Vec::new();
    for service in stack {
        if !may_end(service) || !is_left_alone(client, service, change).await? {
            others.push(service.clone());
        } else if change != Change::Stop
            && ServiceExit::of(client, service).await? == Some(ServiceExit::Completed)
        {
            let name = &service.spec.name;
            output::warning(&format!(
                "Service {name} has completed, and is left as it is. To run it again: skep restart {name}"
            ));
        }
    }
    Ok(others)
}

async fn is_left_alone(client: &Client, service: &Service, change: Change) -> Result<bool, Failure> {
    let release = service.release_status.clone().unwrap_or_default();
    let is_server =
        skep_model::ServiceSpec::try_from(service.spec.clone()).is_ok_and(|spec| spec.uses_ingress());
    if is_server && !release.runs_once {
        return Ok(false);
    }
    if release.finished {
        return Ok(true);
    }
    Ok(match ServiceExit::of(client, service).await? {
        Some(ServiceExit::Completed) => true,
        Some(ServiceExit::Failed) => release.runs_once,
        None if change != Change::Restart => false,
        // A seed that waits for a migration has nothing to restart, and may have finished when its turn comes.
        None => {
            let is_waiting =
                |task: &Task| matches!(task.status.known_state(), "new" | "pending" | "complete");
            release.runs_once || wanted_tasks(client, &service.id).await?.iter().all(is_waiting)
        }
    })
}

fn may_end(Service { spec, .. }: &Service) -> bool {
    spec.mode.as_ref().is_some_and(|mode| mode.replicated.is_some())
        && spec.task_template.restart_policy.as_ref().is_some_and(|policy| policy.condition != "any")
}
