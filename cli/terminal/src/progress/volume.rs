//! Waits for a move, failover, restore or backup of volumes, and shows how far it is.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use skep_client::{Client, Failure, Filters, Query};
use skep_model::units::decimal_size;
use skep_rest::{SwarmVolume, Task, VolumeOperation, VolumeProtection};

use super::display::ProgressDisplay;
use super::retry;

/// Time between two looks. These things take seconds to hours.
pub const VOLUME_POLL: Duration = Duration::from_millis(200);
/// How long tasks are waited for after an operation. A database replays its log first.
const START_WAIT: Duration = Duration::from_mins(2);
/// A task that is not being started after this time waits for something else.
const ASSIGNMENT_WAIT: Duration = Duration::from_secs(3);

/// The volumes of all nodes. Waits through an election.
pub async fn swarm_volumes(client: &Client) -> Result<Vec<SwarmVolume>, Failure> {
    retry::get(client, "/swarm/volumes").await
}

/// Shows the steps of an operation on this volume until it has ended.
///
/// # Errors
/// If it was given up.
pub async fn operation_ended(
    client: &Client,
    volume: &str,
    id: &str,
    quiet: bool,
) -> Result<VolumeOperation, Failure> {
    let mut display = ProgressDisplay::new(quiet);
    loop {
        let all = swarm_volumes(client).await?.into_iter().filter_map(|own| own.protection?.operation);
        let unknown = || {
            Failure::Invalid(format!(
                "another operation on volume {volume} has begun: see \"skep volume ls --swarm\""
            ))
        };
        let operation = all.into_iter().find(|operation| operation.id == id).ok_or_else(unknown)?;
        if !operation.error.is_empty() {
            return Err(Failure::Operation { doing: format!("volume {volume}"), reason: operation.message });
        }
        display.show_lines(vec![operation_line(volume, &operation)])?;
        if !operation.ended_at.is_empty() {
            return Ok(operation);
        }
        tokio::time::sleep(VOLUME_POLL).await;
    }
}

/// Waits until the tasks on the volumes of an operation run, and so are healthy. The data is in place even if they do not.
pub async fn tasks_started(
    client: &Client,
    volumes: &[SwarmVolume],
    operation: &VolumeOperation,
) -> Result<(), Failure> {
    let is_affected = |volume: &&SwarmVolume| {
        let last = volume.protection.as_ref().and_then(|own| own.operation.as_ref());
        volume.in_use && volume.slot != 0 && last.is_some_and(|last| last.id == operation.id)
    };
    let began = Instant::now();
    for (service, slot) in
        BTreeSet::from_iter(volumes.iter().filter(is_affected).map(|it| (&it.service, it.slot)))
    {
        let filters = Filters::default()
            .with("service", service)
            .with("desired-state", "running")
            .with("desired-state", "ready");
        let query = Query::new("/tasks").with_some("filters", filters.json().as_deref());
        loop {
            let tasks: Vec<Task> = match retry::get(client, query.as_str()).await {
                Err(failure) if failure.is_not_found() => break,
                listed => listed?,
            };
            let Some(task) = tasks.iter().find(|task| task.slot == slot && task.status.state != "running")
            else {
                break;
            };
            let is_starting = ["assigned", "accepted", "preparing", "ready", "starting"]
                .contains(&task.status.state.as_str());
            let limit =
                if is_starting && task.desired_state == "running" { START_WAIT } else { ASSIGNMENT_WAIT };
            if began.elapsed() > limit {
                crate::output::warning(&format!(
                    "WARNING: {service}.{slot} does not run yet: see \"skep why {service}\""
                ));
                break;
            }
            tokio::time::sleep(VOLUME_POLL).await;
        }
    }
    Ok(())
}

/// One line on what an operation is doing.
pub fn operation_line(volume: &str, operation: &VolumeOperation) -> String {
    format!("{volume}: {}{}", operation.message, amount(operation.done_bytes, operation.total_bytes))
}

/// ` (120MB of 2GB)`, or nothing while that is not known.
pub fn amount(done: u64, total: u64) -> String {
    if total == 0 { String::new() } else { format!(" ({} of {})", decimal_size(done), decimal_size(total)) }
}

/// The operation in progress.
pub fn active(protection: &VolumeProtection) -> Option<&VolumeOperation> {
    protection.operation.as_ref().filter(|operation| operation.ended_at.is_empty())
}
