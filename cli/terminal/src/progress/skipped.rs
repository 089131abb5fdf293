//! Names the nodes that the update of a global service has left on the old version.

use skep_client::{Client, Failure};
use skep_rest::{Node, Service, Task};

use super::baseline::Baseline;
use super::count::is_global;
use super::retry;
use crate::output;

/// The global services that were updated since the command began.
pub(super) fn updated<'a>(services: &'a [Service], before: &Baseline) -> Vec<&'a Service> {
    let is_updated = |it: &&Service| it.update_status.as_ref() != before.updates.get(&it.id);
    services.iter().filter(|it| is_global(it)).filter(is_updated).collect()
}

pub(super) async fn warn(client: &Client, services: &[&Service], tasks: &[Task]) -> Result<(), Failure> {
    for task in tasks.iter().filter(|task| task.desired_state == "running") {
        let is_older = |it: &Service| {
            it.update_status.as_ref().is_some_and(|update| task.created_at < update.started_at)
        };
        let Some(service) = services.iter().find(|it| it.id == task.service_id && is_older(it)) else {
            continue;
        };
        let node: Node = retry::get(client, &format!("/nodes/{}", task.node_id)).await?;
        let reason = match () {
            () if node.description.disk_full => "its disk is full",
            () if !node.description.disk_fault.is_empty() => "it cannot write to its disk",
            () if node.spec.availability == "pause" => "it is paused",
            () if node.status.unreachable => "other nodes cannot reach it",
            () => continue,
        };
        output::warning(&format!(
            "WARNING: {} still runs the old task of {}, with its old secrets, because {reason}. It is updated once that is resolved",
            node.description.hostname, service.spec.name
        ));
    }
    Ok(())
}
