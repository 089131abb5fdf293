//! Waits until services have converged.

use std::time::{Duration, Instant};

use skep_client::{Client, Failure};
use skep_model::TaskMessageKind;
use skep_rest::Service;

use super::assess::ServiceProgress;
use super::display::ProgressDisplay;
use super::goal::Goal;
use super::patience::Patience;
use super::stability::Stability;
use super::task_output::TaskOutput;
use super::tasks::ended_badly;
use crate::addresses::print_addresses;
use crate::output;

/// Time between two polls.
pub const POLL_PERIOD: Duration = Duration::from_millis(150);
/// The exit code after Ctrl-C, as in shells.
pub const INTERRUPTED: u8 = 130;
/// How long a service that has just crashed must keep the same running tasks.
const STEADY_AFTER_CRASH: Duration = Duration::from_secs(5);

/// How long services that a successful revision has not changed are waited for.
const UNCHANGED_WAIT: Duration = Duration::from_secs(10);

/// Waits until every service has all tasks running, its job completed, and its update finished.
///
/// # Errors
/// - `NotConverged` if tasks keep failing, with a task and its error.
/// - `RolledBack` or `Paused` if an update fails.
/// - `TimedOut` with what is missing.
pub async fn converge(client: &Client, goal: &Goal) -> Result<(), Failure> {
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
    let mut deadline = Instant::now() + goal.timeout;
    let mut display = ProgressDisplay::new(goal.quiet);
    let (mut steady, mut patience) = (Stability::default(), Patience::default());
    let mut interrupted = std::pin::pin!(tokio::signal::ctrl_c());
    let mut steps = TaskOutput::default();
    let mut addresses_of = goal.addresses_of.as_ref();
    let mut succeeded_at = None;
    // The first look may have been read ahead.
    let client = &client.remembering();
    loop {
        let decided = match &goal.revision {
            Some(revision) => Some(revision.has_succeeded(client).await),
            None => None,
        };
        let (services, output) = Box::pin(goal.look(client, &mut steps)).await?;
        display.insert(&output)?;
        display.show(&services)?;
        let has_succeeded = Box::pin(check_outcome(client, goal, decided, &services)).await?;
        let is_suspect = goal.revision.is_none() && services.iter().any(|service| service.has_crashed);
        let steady_for = if is_suspect { goal.steady_for.max(STEADY_AFTER_CRASH) } else { goal.steady_for };
        let is_steady = steady.look(Instant::now(), &services).is_some_and(|time| time >= steady_for);
        let has_verdict = services.iter().all(|service| service.has_verdict);
        let waiting = patience.look(Instant::now(), &services);
        let is_done = if goal.revision.is_some() && !has_succeeded {
            false
        } else if goal.baseline.allows_unhealthy && warn_if_only_unhealthy(&services) {
            true
        } else if has_succeeded && !is_steady {
            let has_waited = succeeded_at.get_or_insert_with(Instant::now).elapsed() >= UNCHANGED_WAIT;
            let gives_up = (has_waited && has_verdict) || Instant::now() >= deadline;
            if gives_up {
                warn_of_unready(&services);
            }
            gives_up
        } else {
            is_steady && (has_verdict || has_succeeded)
        };
        let lacks_node = !is_done && !has_succeeded && !goal.has_policy() && !waiting.is_empty();
        if lacks_node {
            without_node(&waiting)?;
        }
        if (is_done || lacks_node || is_steady)
            && let Some(stack) = addresses_of.take()
        {
            // A terminal would draw the progress over them.
            display = ProgressDisplay::new(true);
            Box::pin(print_addresses(client, stack)).await?;
            if !is_done && !lacks_node {
                client.forget();
                continue;
            }
        }
        if is_done || lacks_node {
            return finish(client, goal).await;
        }
        if goal.outlasts_steps && services.iter().any(|service| service.runs_step) {
            deadline = Instant::now() + goal.timeout;
        } else if Instant::now() >= deadline {
            return Err(timed_out(&services, goal.timeout));
        }
        tokio::select! {
            biased;
            _ = interrupted.as_mut() => {
                output::warning("The swarm keeps working on it; \"skep service ls\" shows the progress");
                return Err(Failure::Ended(INTERRUPTED));
            }
            () = tokio::time::sleep(POLL_PERIOD) => client.forget(),
        }
    }
}

/// Whether the revision that the command follows has succeeded. `outcome` is what the history says of it.
///
/// # Errors
/// How it, or one of the services, has failed. A service that rolls itself back is waited for first.
async fn check_outcome(
    client: &Client,
    goal: &Goal,
    outcome: Option<Result<bool, Failure>>,
    services: &[ServiceProgress],
) -> Result<bool, Failure> {
    if matches!(outcome, Some(Ok(true))) {
        return Ok(true);
    }
    let mut endings = services.iter().filter_map(|service| service.ending.clone());
    if let Some(ending) = endings.find(|ending| !goal.has_policy() || ending.is_by_user()) {
        return Err(ending.into());
    }
    let is_rolling_back =
        !goal.baseline.is_rollback && services.iter().any(|service| service.is_rolling_back);
    match outcome {
        Some(Err(failure)) if !is_rolling_back => {
            show_last_lines(client, goal).await;
            Err(failure)
        }
        _ => Ok(false),
    }
}

/// Says what a successful command has left undone.
async fn finish(client: &Client, goal: &Goal) -> Result<(), Failure> {
    let services = goal.services(client).await?;
    for service in &services {
        if goal.baseline.is_operating && service.proven_spec.is_some() && service.update_status.is_some() {
            let name = &service.spec.name;
            output::warning(&format!(
                "WARNING: the newest release of {name} is not live. More: skep why {name}"
            ));
        }
    }
    Box::pin(warn_of_unhealthy(client, goal, &services)).await?;
    let updated = super::skipped::updated(&services, &goal.baseline);
    if !updated.is_empty() {
        Box::pin(super::skipped::warn(client, &updated, &goal.tasks(client).await?)).await?;
    }
    goal.baseline.data.warn(client, &services).await;
    // A deployment or a rotation does not fail for a service that was stopped earlier.
    let with_lost = goal.baseline.is_operating && !goal.baseline.is_rotating;
    Box::pin(goal.baseline.data.check_stopped(client, &services, with_lost)).await
}

/// A task that is never restarted still counts as running after it has turned unhealthy.
async fn warn_of_unhealthy(client: &Client, goal: &Goal, services: &[Service]) -> Result<(), Failure> {
    let is_never_restarted = |service: &Service| {
        service.spec.task_template.restart_policy.as_ref().is_some_and(|policy| policy.condition == "none")
    };
    if !services.iter().any(is_never_restarted) {
        return Ok(());
    }
    let mut unhealthy = goal.tasks(client).await?;
    unhealthy.retain(|task| {
        task.desired_state == "running" && task.status.message_kind() == TaskMessageKind::Unhealthy
    });
    for service in services {
        if let Some(task) = unhealthy.iter().find(|task| task.service_id == service.id) {
            let name = &service.spec.name;
            let why = &task.status.message;
            output::warning(&format!("WARNING: service {name} is not ready: {why}. More: skep why {name}"));
        }
    }
    Ok(())
}

/// Shows the output of the first task that has failed since the command began. A revision's error does not have it.
async fn show_last_lines(client: &Client, goal: &Goal) {
    let tasks = goal.tasks(client).await.unwrap_or_default();
    let failed = tasks.iter().filter(|task| ended_badly(task) && !goal.baseline.tasks.contains(&task.id));
    if let Some(task) = failed.min_by_key(|task| &task.status.timestamp)
        && let Some(container) = task.status.container_status.as_ref().filter(|it| !it.log_tail.is_empty())
    {
        output::warning(&format!(
            "Task {} has failed.{}",
            task.id,
            super::ending::quoted(&container.log_tail)
        ));
    }
}

fn warn_of_unready(services: &[ServiceProgress]) {
    for ServiceProgress { name, phase, no_node, .. } in services.iter().filter(|service| !service.converged) {
        let why = no_node.as_ref().map_or(phase, |it| &it.why);
        output::warning(&format!("WARNING: service {name} is not ready: {why}. More: skep why {name}"));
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
    let missing: Vec<&ServiceProgress> =
        services.iter().filter(|it| !(it.converged && it.has_verdict || it.is_waiting_for_stack)).collect();
    let Some(first) = missing.first() else {
        return Failure::TimedOut(format!("The tasks were not stable within {seconds} s"));
    };
    let reported = missing.iter().map(|ServiceProgress { name, count, phase, .. }| {
        let what = if count.is_job {
            "completions"
        } else if phase.starts_with("updating") {
            "new tasks"
        } else {
            "tasks"
        };
        format!("{name} has {} of {} {what} ({phase})", count.done, count.wanted)
    });
    let reported: Vec<String> = reported.collect();
    for ServiceProgress { name, way_out_of_outage, .. } in services {
        let Some(command) = way_out_of_outage else { continue };
        output::warning(&format!(
            "WARNING: service {name} is down. Unless its new release is converting data, run: {command}"
        ));
    }
    Failure::TimedOut(format!(
        "Not ready after {seconds} s: {}. The swarm keeps working on it. More: skep why {}",
        reported.join("; "),
        first.name
    ))
}
