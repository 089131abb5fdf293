//! Finds what `skep restart`, `stop` and `start` mean by a name, and restarts or starts whole services.

use std::time::Duration;

use skep_client::{Client, Failure, Nothing, Query};
use skep_model::{STOPPED_LABEL, SUSPENDED_LABEL};
use skep_rest::{Service, ServiceSpec, ServiceUpdated};
use skep_terminal::output;
use skep_terminal::progress::{Goal, converge};

use super::ended::{ServiceExit, has_dead_replica, without_scripts};
use super::flags::WaitFlags;
use crate::names;
use crate::names::NamedObject;

/// How long to wait for each service.
pub(super) const TIMEOUT: Duration = Duration::from_secs(300);

/// What to do with a service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Change {
    /// Replace its tasks, one after the other as in an update.
    Restart,
    /// End its tasks, and remember how many there were.
    Stop,
    /// Start as many again.
    Start,
}

/// Restarts or starts the container with this name by posting to `of_container`, or else the service, or all services of the stack.
///
/// # Errors
/// If there is none of them, with the error that the containers gave; or if it cannot be changed.
pub(crate) async fn change(
    client: &Client,
    name: &str,
    change: Change,
    of_container: &str,
) -> Result<(), Failure> {
    if let Some(services) = services_unless_container(client, name, change, of_container).await? {
        Box::pin(change_together(client, services, change)).await?;
    }
    output::line(name)
}

/// The services that a name stands for. None if it is that of a container, which is changed by posting to `of_container`.
pub(crate) async fn services_unless_container(
    client: &Client,
    name: &str,
    change: Change,
    of_container: &str,
) -> Result<Option<Vec<Service>>, Failure> {
    let find = async || match Box::pin(names::find(client, name)).await {
        Ok(NamedObject::Service(service)) => Some(Ok(vec![*service])),
        Ok(NamedObject::Stack(all)) => Some(Box::pin(taking_part(client, &all, change)).await),
        Ok(NamedObject::Container(_) | NamedObject::Task(_)) | Err(_) => None,
    };
    if names::may_start_id(name)
        && let Some(services) = find().await
    {
        return services.map(Some);
    }
    match client.post::<Nothing>(of_container, &Nothing::Null).await {
        Err(missing) if missing.is_not_found() => find().await.ok_or(missing)?.map(Some),
        done => done.map(|_| None),
    }
}

/// The services that a restart of their stack restarts.
///
/// # Errors
/// If the stack cannot be read.
pub async fn restarted_with(client: &Client, stack: &str) -> Result<Vec<Service>, Failure> {
    let all = skep_terminal::stack_services::of_stack(client, stack).await?;
    Box::pin(taking_part(client, &all, Change::Restart)).await
}

/// The services that are changed with their stack.
async fn taking_part(client: &Client, all: &[Service], change: Change) -> Result<Vec<Service>, Failure> {
    let mut chosen = without_scripts(client, all, change).await?;
    chosen.retain(|service| takes_part(service, change));
    Ok(chosen)
}

async fn change_together(client: &Client, services: Vec<Service>, change: Change) -> Result<(), Failure> {
    // Services that start may wait for each other, so all are changed before any is waited for.
    let waiting = WaitFlags { detach: false, quiet: true, timeout: TIMEOUT };
    let mut goals = Vec::new();
    let mut first_failure = None;
    for service in services {
        match Box::pin(begin(client, service, change, &waiting)).await {
            Ok(goal) => goals.extend(goal),
            // The others are started all the same.
            Err(failure) if change == Change::Start => {
                first_failure.get_or_insert(failure);
            }
            Err(failure) => return Err(failure),
        }
        if let Some(goal) = goals.pop_if(|_| change == Change::Restart) {
            converge(client, &goal).await?;
        }
    }
    for goal in goals {
        converge(client, &goal).await?;
    }
    first_failure.map_or(Ok(()), Err)
}

/// Changes one service, and waits for it as the flags say.
pub(super) async fn change_one(
    client: &Client,
    service: Service,
    change: Change,
    waiting: &WaitFlags,
) -> Result<(), Failure> {
    match begin(client, service, change, waiting).await? {
        Some(goal) if !waiting.detach => converge(client, &goal).await,
        _ => Ok(()),
    }
}

/// Changes one service, and returns what to wait for.
async fn begin(
    client: &Client,
    service: Service,
    change: Change,
    waiting: &WaitFlags,
) -> Result<Option<Goal>, Failure> {
    let is_finished = service.release_status.as_ref().is_some_and(|release| release.finished);
    let has_ended =
        change == Change::Start && (is_finished || ServiceExit::of(client, &service).await?.is_some());
    let only_dead = change == Change::Start && !has_ended && has_dead_replica(client, &service).await?;
    let is_global = service.spec.mode.as_ref().is_some_and(|mode| mode.global.is_some());
    if change == Change::Start && is_global && !only_dead {
        return Ok(None);
    }
    let change = if has_ended || only_dead { Change::Restart } else { change };
    let mut spec = service.spec;
    let is_changed = change == Change::Restart || start(&mut spec)?;
    let is_schedule = spec.schedule.is_some() && change != Change::Restart;
    if is_schedule && change == Change::Start && spec.labels.iter().any(|it| it.contains_key(SUSPENDED_LABEL))
    {
        output::warning(&format!(
            "WARNING: job {0} stays suspended until \"skep job resume {0}\"",
            spec.name
        ));
    }
    if !is_changed {
        return Ok(None);
    }
    let goal = Goal::service(client, &service.id, waiting.timeout, waiting.quiet).await?;
    let path = Query::new(format!("/services/{}/update", service.id));
    let path = path.with("version", service.version.index.to_string());
    let path = path.with_flag("restart", change == Change::Restart).with_flag("dead", only_dead);
    let _: ServiceUpdated = client.post(path.as_str(), &spec).await?;
    Ok(Some(goal.operating().allowing_unhealthy()).filter(|_| !is_schedule))
}

/// Whether a service is changed with its stack. A job is not run again, and a global service cannot be stopped.
fn takes_part(service: &Service, change: Change) -> bool {
    let mode = service.spec.mode.clone().unwrap_or_default();
    if mode.global.is_some() && change == Change::Stop {
        output::warning(&format!("WARNING: service {} is global, so it keeps running", service.spec.name));
    }
    let is_scheduled = service.spec.schedule.is_some();
    mode.replicated.is_some()
        || match change {
            Change::Restart => mode.global.is_some(),
            Change::Stop => is_scheduled,
            Change::Start => mode.global.is_some() || is_scheduled,
        }
}

/// Gives a stopped service its replicas or its schedule back. Returns false if it is not stopped.
fn start(spec: &mut ServiceSpec) -> Result<bool, Failure> {
    let stopped = spec.labels.get_or_insert_default().remove(STOPPED_LABEL);
    if spec.schedule.is_some() {
        return Ok(stopped.is_some());
    }
    let Some(replicated) = spec.mode.get_or_insert_default().replicated.as_mut() else {
        return Err(Failure::Invalid(format!(
            "service {} is a job, so it cannot be stopped or started. To run it again: skep restart {0}",
            spec.name
        )));
    };
    if let Some(before) = stopped.as_ref().filter(|_| replicated.replicas == Some(0)) {
        replicated.replicas = Some(before.parse().unwrap_or(1));
    }
    Ok(stopped.is_some())
}

#[cfg(test)]
mod tests {
    use skep_rest::{Replicated, ServiceMode};

    use super::*;

    #[test]
    fn a_stopped_service_starts_with_as_many_tasks_as_before() {
        let mode = |replicas| {
            let replicated = Some(Replicated { replicas: Some(replicas) });
            Some(ServiceMode { replicated, ..ServiceMode::default() })
        };
        let labels = Some([(STOPPED_LABEL.into(), "3".into())].into());
        let mut spec = ServiceSpec { name: "web".into(), mode: mode(0), labels, ..ServiceSpec::default() };
        assert!(start(&mut spec).unwrap());
        assert_eq!((&spec.mode, spec.labels.as_ref().unwrap().len()), (&mode(3), 0));
        assert!(!start(&mut spec).unwrap(), "it runs");
        spec.mode = Some(ServiceMode::default());
        assert!(start(&mut spec).unwrap_err().to_string().contains("is a job"));
    }
}
