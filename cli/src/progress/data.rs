//! Tells what a change that has converged means for the data in volumes.

use std::collections::{BTreeMap, BTreeSet};

use skep_client::{Client, Failure};
use skep_model::KEEP_DATA_LABEL;
use skep_rest::{Node, Service, SwarmVolume, Task};

use crate::output;

/// What was known of the services' volumes before the change.
#[derive(Debug, Default)]
pub(super) struct DataBefore {
    warnings: BTreeSet<String>,
    /// The ids of the nodes with running tasks, by service id.
    writers: BTreeMap<String, BTreeSet<String>>,
    /// The ids of services and nodes, for the tasks that were running when their node went down.
    lost_writers: BTreeSet<(String, String)>,
}

impl DataBefore {
    pub(super) async fn of(client: &Client, services: &[Service], tasks: &[Task]) -> Self {
        let mut writers = BTreeMap::<String, BTreeSet<String>>::new();
        // Contact is also lost with a node whose daemon only restarts.
        let lost: BTreeSet<&String> = tasks
            .iter()
            .filter(|task| !task.status.contact_lost_at.is_empty())
            .map(|task| &task.node_id)
            .collect();
        let mut down = BTreeSet::new();
        for id in lost.into_iter().filter(|_| services.iter().any(may_have_data)) {
            if client.get::<Node>(&format!("/nodes/{id}")).await.is_ok_and(|node| node.status.state == "down")
            {
                down.insert(id);
            }
        }
        let mut lost_writers = BTreeSet::new();
        for task in tasks.iter().filter(|task| matches!(&*task.status.state, "starting" | "running")) {
            if down.contains(&task.node_id) {
                lost_writers.insert((task.service_id.clone(), task.node_id.clone()));
            } else {
                writers.entry(task.service_id.clone()).or_default().insert(task.node_id.clone());
            }
        }
        Self { warnings: warnings(client, services).await, writers, lost_writers }
    }

    /// Warns of tasks that have started away from their data.
    ///
    /// # Errors
    /// If a service is stopped, but nobody knows whether its programs have ended.
    pub(super) async fn compare(&self, client: &Client, services: &[Service]) -> Result<(), Failure> {
        for warning in warnings(client, services).await.difference(&self.warnings) {
            output::warning(&format!("WARNING: {warning}"));
        }
        for service in services.iter().filter(|service| has_volume(service) && is_stopped(service)) {
            for node in self.writers.get(&service.id).into_iter().flatten() {
                // A node that was removed has been given up.
                let node = client.get::<Node>(&format!("/nodes/{node}")).await.ok();
                if let Some(node) = node.filter(|node| node.status.state != "ready") {
                    return Err(may_still_write(service, &node.description.hostname));
                }
            }
        }
        Ok(())
    }

    /// Fails if a stopped service has a task on a node that is down, and its data is still there. Once the data has gone on
    /// elsewhere, that task no longer matters.
    pub(super) async fn check_lost_writers(
        &self,
        client: &Client,
        services: &[Service],
    ) -> Result<(), Failure> {
        if self.lost_writers.is_empty() {
            return Ok(());
        }
        for service in services.iter().filter(|service| is_stopped(service)) {
            let is_written = |volume: &SwarmVolume| {
                volume.service == service.spec.name
                    && volume.node_state == "down"
                    && self.lost_writers.contains(&(service.id.clone(), volume.node_id.clone()))
            };
            if let Some(volume) = swarm_volumes(client).await.into_iter().find(is_written) {
                return Err(may_still_write(service, &volume.hostname));
            }
        }
        Ok(())
    }
}

fn may_still_write(service: &Service, host: &str) -> Failure {
    Failure::TimedOut(format!(
        "Service {} is stopped, but node {host} does not answer: its task there may still write to its volume. It is stopped \
         when the node is back",
        service.spec.name
    ))
}

async fn swarm_volumes(client: &Client) -> Vec<SwarmVolume> {
    // An older daemon has no such call.
    client.get("/swarm/volumes").await.unwrap_or_default()
}

async fn warnings(client: &Client, services: &[Service]) -> BTreeSet<String> {
    let has_mounts =
        |own: &&Service| own.spec.task_template.container_spec.mounts.iter().flatten().next().is_some();
    let names: BTreeSet<&String> = services.iter().filter(has_mounts).map(|own| &own.spec.name).collect();
    if names.is_empty() {
        return BTreeSet::new();
    }
    let own = swarm_volumes(client).await.into_iter().filter(|volume| names.contains(&volume.service));
    own.map(|volume| volume.warning).filter(|warning| !warning.is_empty()).collect()
}

fn may_have_data(service: &Service) -> bool {
    has_volume(service) || service.spec.labels.iter().any(|labels| labels.contains_key(KEEP_DATA_LABEL))
}

fn has_volume(service: &Service) -> bool {
    let mut mounts = service.spec.task_template.container_spec.mounts.iter().flatten();
    mounts.any(|mount| mount.kind == "volume" && !mount.source.is_empty())
}

fn is_stopped(service: &Service) -> bool {
    let replicated = service.spec.mode.as_ref().and_then(|mode| mode.replicated.as_ref());
    replicated.is_some_and(|mode| mode.replicas == Some(0))
}
