//! Lets services finish their work before they are removed together with those that they depend on.
//!
//! They are stopped, not removed: a restricted route that went first would leave its path to a more open one.

use std::time::{Duration, Instant};

use skep_client::{Client, Failure, Filters, Query};
use skep_rest::{ChangePlan, Service, Task};
use skep_terminal::output;
use skep_terminal::progress::POLL_PERIOD;
use skep_terminal::stack_services::in_stop_order;

use super::flags::WaitFlags;
use super::state::{Change, change_one};

/// Stops a stack's services in order, except for the last group, which the removal ends. It gives up at the first obstacle, since the
/// removal ends the others too, and reports what is wrong.
///
/// `removal` is the path of the call that follows. Nothing is stopped if its dry run says that it would be refused.
pub(crate) async fn stop_dependants(
    client: &Client,
    services: Vec<Service>,
    removal: &str,
    timeout: Duration,
) {
    let mut groups = in_stop_order(services);
    groups.pop();
    if groups.is_empty() {
        return;
    }
    let plan = client.delete::<ChangePlan>(&format!("/plan{removal}")).await;
    if !plan.is_ok_and(|plan| !client.lacks_consent_to(&plan.findings)) {
        return;
    }
    let deadline = Instant::now() + timeout;
    for group in groups {
        if Instant::now() >= deadline || Box::pin(stop_together(client, &group, deadline)).await.is_err() {
            return;
        }
    }
}

async fn stop_together(client: &Client, services: &[Service], deadline: Instant) -> Result<(), Failure> {
    let mut filters = Filters::default();
    let detached = WaitFlags { detach: true, quiet: true, timeout: Duration::ZERO };
    for service in services
        .iter()
        .filter(|service| service.spec.mode.as_ref().is_some_and(|mode| mode.replicated.is_some()))
    {
        if output::stdout_is_terminal() {
            output::line(format!("Stopping service {}", service.spec.name))?;
        }
        let current = client.get(&format!("/services/{}", service.id)).await?;
        Box::pin(change_one(client, current, Change::Stop, &detached)).await?;
        filters.add("service", &service.id);
    }
    let Some(filters) = filters.json() else { return Ok(()) };
    let query = Query::new("/tasks").with("filters", filters);
    let is_at_work = |task: &Task| {
        matches!(task.status.state.as_str(), "starting" | "running") && task.status.contact_lost_at.is_empty()
    };
    while Instant::now() < deadline
        && client.get::<Option<Vec<Task>>>(query.as_str()).await?.iter().flatten().any(is_at_work)
    {
        tokio::time::sleep(POLL_PERIOD).await;
    }
    Ok(())
}
