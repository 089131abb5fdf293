//! Stops services, and waits until their programs have ended. The leader ends dependants first.

use std::collections::BTreeMap;

use skep_client::{Client, Failure, Query};
use skep_model::STACK_LABEL;
use skep_rest::{Service, ServiceUpdated};
use skep_terminal::each;
use skep_terminal::progress::{Goal, converge};

use super::state::TIMEOUT;

/// The services of one stack are stopped in one transaction.
pub(crate) async fn stop(client: &Client, services: Vec<Service>) -> Result<(), Failure> {
    let mut by_stack = BTreeMap::<_, Vec<Service>>::new();
    for service in services {
        let stack = service.spec.labels.as_ref().and_then(|labels| labels.get(STACK_LABEL)).cloned();
        by_stack.entry(stack).or_default().push(service);
    }
    each(&Vec::from_iter(by_stack.into_values()), async |services| stop_together(client, services).await)
        .await
}

async fn stop_together(client: &Client, services: &[Service]) -> Result<(), Failure> {
    let Some((first, others)) = services.split_first() else { return Ok(()) };
    let mut goals = Vec::new();
    // The programs of a service that is stopped already may not have ended yet.
    for service in services.iter().filter(|service| service.spec.schedule.is_none()) {
        goals.push(Goal::service(client, &service.id, TIMEOUT, true).await?.operating().allowing_unhealthy());
    }
    let path = Query::new(format!("/services/{}/stop", first.id));
    let path = others.iter().fold(path, |path, other| path.with("with", &other.id));
    let _: ServiceUpdated = client.post(path.as_str(), &()).await?;
    each(&goals, async |goal| converge(client, goal).await).await
}
