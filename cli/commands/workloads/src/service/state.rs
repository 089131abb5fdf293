//! Restarts, stops and starts whole services: what `skep restart`, `stop` and `start` do with the name of a service
//! or a stack.

use std::time::Duration;

use skep_client::{Client, Failure, Nothing, Query};
use skep_model::{STOPPED_LABEL, SUSPENDED_LABEL};
use skep_rest::{Service, ServiceSpec, ServiceUpdated};
use skep_terminal::output;
use skep_terminal::progress::{Goal, converge};
use skep_terminal::stack_services::in_stop_order;

use super::ended::{ServiceExit, has_dead_replica, without_scripts};
use super::flags::WaitFlags;
use crate::names;
use crate::names::NamedObject;

/// How long to wait for each service.
const TIMEOUT: Duration = Duration::from_secs(300);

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

/// Changes the container with this name by posting to `of_container`, or else the service, or all services of the stack.
///
/// # Errors
/// If there is none of them, with the error that the containers gave; or if it cannot be changed.
pub(crate) async fn change(
    client: &Client,
    name: &str,
    change: Change,
    of_container: &str,
) -> Result<(), Failure> {
    let find = async || match Box::pin(names::find(client, name)).await {
        Ok(NamedObject::Service(service)) => Some(Ok(vec![vec![*service]])),
        Ok(NamedObject::Stack(all)) => Some(Box::pin(groups_of_stack(client, all, change)).await),
        Ok(NamedObject::Container(_) | NamedObject::Task(_)) | Err(_) => None,
    };
    let named = if names::may_start_id(name) { find().await } else { None };
    let groups = match named {
        Some(groups) => groups?,
        None => match client.post::<Nothing>(of_container, &Nothing::Null).await {
            Err(missing) if missing.is_not_found() => find().await.ok_or(missing)??,
            done => return done.and_then(|_| output::line(name)),
        },
    };
    // A task that does not end must not keep the others running.
    let mut outcome = Ok(());
    for (position, mut group) in groups.iter().cloned().enumerate() {
        // An update names the version that it has read, and these have waited for their turn.
        for service in group.iter_mut().filter(|_| position > 0) {
            *service = client.get(&format!("/services/{}", service.id)).await?;
        }
        match Box::pin(change_together(client, group, change)).await {
            Err(failure @ Failure::TimedOut(_)) => outcome = outcome.and(Err(failure)),
            Err(failure) => {
                for service in groups.iter().skip(position + 1).flatten() {
                    output::warning(&format!(
                        "WARNING: service {} has not been stopped: run the command again",
                        service.spec.name
                    ));
                }
                return Err(failure);
            }
            Ok(()) => {}
        }
    }
    outcome?;
    output::line(name)
}

/// The services that are changed with their stack, in groups that take turns.
async fn groups_of_stack(
    client: &Client,
    all: Vec<Service>,
    change: Change,
) -> Result<Vec<Vec<Service>>, Failure> {
    let mut chosen = without_scripts(client, &all, change).await?;
    chosen.retain(|service| takes_part(service, change));
    if change != Change::Stop {
        return Ok(vec![chosen]);
    }
    // A service may depend on its database only through a migration, which is left alone.
    let mut groups = in_stop_order(all);
    for group in &mut groups {
        group.retain(|service| chosen.iter().any(|other| other.id == service.id));
    }
    Ok(groups)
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
    let is_changed = apply(&mut spec, change)?;
    let is_schedule = spec.schedule.is_some() && change != Change::Restart;
    if is_schedule && change == Change::Start && spec.labels.iter().any(|it| it.contains_key(SUSPENDED_LABEL))
    {
        output::warning(&format!(
            "WARNING: job {0} stays suspended until \"skep job resume {0}\"",
            spec.name
        ));
    }
    // The programs of a service that is stopped already may not have ended yet.
    if !is_changed && change != Change::Stop {
        return Ok(None);
    }
    let goal = Goal::service(client, &service.id, waiting.timeout, waiting.quiet).await?;
    if is_changed {
        let path = Query::new(format!("/services/{}/update", service.id));
        let path = path.with("version", service.version.index.to_string());
        let path = path.with_flag("restart", change == Change::Restart).with_flag("dead", only_dead);
        let _: ServiceUpdated = client.post(path.as_str(), &spec).await?;
    }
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

/// Changes the spec; returns false if the service is already as it should be.
fn apply(spec: &mut ServiceSpec, change: Change) -> Result<bool, Failure> {
    if change == Change::Restart {
        spec.task_template.force_update += 1;
        return Ok(true);
    }
    let labels = spec.labels.get_or_insert_default();
    match (&spec.schedule, change) {
        (Some(_), Change::Stop) => return Ok(labels.insert(STOPPED_LABEL.into(), "1".into()).is_none()),
        (Some(_), _) => return Ok(labels.remove(STOPPED_LABEL).is_some()),
        (None, _) => {}
    }
    let replicated = spec.mode.get_or_insert_default().replicated.as_mut();
    let Some(replicated) = replicated else {
        return Err(Failure::Invalid(format!(
            "service {} is a job or runs on every node, so it cannot be stopped or started: remove it with \"skep service \
             rm\", or drain nodes",
            spec.name
        )));
    };
    let count = replicated.replicas.get_or_insert(1);
    match change {
        Change::Stop if *count == 0 => return Ok(false),
        Change::Stop => {
            labels.insert(STOPPED_LABEL.into(), count.to_string());
            *count = 0;
        }
        _ => match labels.remove(STOPPED_LABEL) {
            Some(before) if *count == 0 => *count = before.parse().unwrap_or(1),
            Some(_) => {}
            None => return Ok(false),
        },
    }
    Ok(true)
}

#[cfg(test)]
mod tests {
    use skep_rest::{Replicated, ServiceMode};

    use super::*;

    #[test]
    fn a_stopped_service_starts_with_as_many_tasks_as_before() {
        let replicated = Some(Replicated { replicas: Some(3) });
        let mode = Some(ServiceMode { replicated, ..ServiceMode::default() });
        let mut spec = ServiceSpec { name: "web".into(), mode, ..ServiceSpec::default() };
        let count = |spec: &ServiceSpec| {
            spec.mode.as_ref().and_then(|mode| mode.replicated.as_ref()?.replicas).unwrap()
        };
        assert!(!apply(&mut spec, Change::Start).unwrap(), "it runs");
        assert!(apply(&mut spec, Change::Stop).unwrap() && count(&spec) == 0);
        assert!(!apply(&mut spec, Change::Stop).unwrap());
        assert!(apply(&mut spec, Change::Start).unwrap() && count(&spec) == 3);
        assert!(spec.labels.as_ref().unwrap().is_empty());
        assert!(apply(&mut spec, Change::Restart).unwrap() && spec.task_template.force_update == 1);
        spec.mode = Some(ServiceMode::default());
        assert!(apply(&mut spec, Change::Stop).unwrap_err().to_string().contains("on every node"));
    }
}
