//! Stops services, and waits until their programs have ended. The leader ends dependants first.

use skep_client::{Client, Failure};
use skep_rest::{Service, ServiceUpdated};
use skep_terminal::each;
use skep_terminal::progress::{Goal, converge};

use super::state::TIMEOUT;
use super::together::{by_stack, path_of};

/// The services of one stack are stopped in one transaction. One that the managers will refuse goes alone, so that it holds up no other.
pub(crate) async fn stop(client: &Client, services: Vec<Service>) -> Result<(), Failure> {
    let (stoppable, others): (Vec<_>, Vec<_>) = services.into_iter().partition(can_be_stopped);
    let mut groups = by_stack(stoppable, |service| service);
    groups.extend(others.into_iter().map(|service| vec![service]));
    each(&groups, async |services| stop_together(client, services).await).await
}

fn can_be_stopped(Service { spec, .. }: &Service) -> bool {
    spec.schedule.is_some() || spec.mode.as_ref().is_some_and(|mode| mode.replicated.is_some())
}

async fn stop_together(client: &Client, services: &[Service]) -> Result<(), Failure> {
    let Some(path) = path_of(services, "/stop") else { return Ok(()) };
    let mut goals = Vec::new();
    // The programs of a service that is stopped already may not have ended yet.
    for service in services.iter().filter(|service| service.spec.schedule.is_none()) {
        goals.push(Goal::service(client, &service.id, TIMEOUT, true).await?.operating().allowing_unhealthy());
    }
    let _: ServiceUpdated = client.post(path.as_str(), &()).await?;
    each(&goals, async |goal| converge(client, goal).await).await
}
