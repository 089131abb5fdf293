//! Waits for one run of a job.

use std::time::{Duration, Instant};

use skep_client::{Client, Failure, Filters, Query};
use skep_rest::{Job, Task};

use super::display::ProgressDisplay;
use super::retry;
use super::task_output::TaskOutput;
use super::tasks::{has_ended, has_started};
use super::wait::POLL_PERIOD;

/// Shows the output of a run until it has ended. `path` is that of the job in the API.
///
/// # Errors
/// `NotConverged` if the run fails, or `TimedOut`.
pub async fn run_ended(
    client: &Client,
    path: &str,
    number: u64,
    timeout: Duration,
    quiet: bool,
) -> Result<(), Failure> {
    let (deadline, mut output, mut display) =
        (Instant::now() + timeout, TaskOutput::default(), ProgressDisplay::new(quiet));
    let mut obstacle = String::new();
    loop {
        let Job { id, name, runs, .. } = retry::get(client, path).await?;
        let run = runs.into_iter().find(|run| run.run == number).unwrap_or_default();
        let query = Query::new("/tasks")
            .with_some("filters", Filters::default().with("service", &id).json().as_deref());
        let mut tasks: Vec<Task> = retry::get::<Option<_>>(client, query.as_str()).await?.unwrap_or_default();
        tasks.retain(|task| run.tasks.contains(&task.id));
        for task in tasks.iter().filter(|task| has_started(task) && !quiet) {
            output.follow(client, &task.id, String::new()).await;
        }
        let pending =
            tasks.iter().find(|task| task.status.known_state() == "pending" && !task.status.err.is_empty());
        if let Some(task) = pending.filter(|task| task.status.err != obstacle) {
            obstacle.clone_from(&task.status.err);
            display.insert(&[format!("Run {number} of {name} cannot start yet: {obstacle}")])?;
        }
        let runs =
            |id: &str| run.result == "running" && tasks.iter().any(|task| task.id == id && !has_ended(task));
        display.insert(&output.lines(|id| !runs(id)).await)?;
        match run.result.as_str() {
            "succeeded" => return display.insert(&[format!("Run {number} of {name} succeeded")]),
            "running" if Instant::now() < deadline => tokio::time::sleep(POLL_PERIOD).await,
            "running" => {
                let seconds = timeout.as_secs();
                return Err(Failure::TimedOut(format!(
                    "Run {number} of {name} is still running after {seconds} s. More: skep why {name}"
                )));
            }
            result => {
                return Err(Failure::NotConverged(format!(
                    "Run {number} of {name} {result}: {}",
                    run.message
                )));
            }
        }
    }
}
