//! Tells what a change that has converged means for the data in volumes.

use std::collections::{BTreeMap, BTreeSet};

use skep_client::{Client, Failure};
use skep_rest::{Node, Service, SwarmVolume, Task};

use crate::output;

/// What was known of the services' volumes before the change.
#[derive(Debug, Default)]
pub(super) struct DataBefore {
    warnings: BTreeSet<String>,
    /// The ids of the nodes with running tasks, by service id.
    writers: BTreeMap<String, BTreeSet<String>>,
}

impl DataBefore {
    pub(super) async fn of(client: &Client, services: &[Service], tasks: &[Task]) -> Self {
        let mut writers = BTreeMap::<String, BTreeSet<String>>::new();
        // The tasks of a node that is down have been given up. Those of one whose daemon restarts have not.
        let lost: BTreeSet<&String> = tasks
            .iter()
            .filter(|task| !task.status.contact_lost_at.is_empty())
            .map(|task| &task.node_id)
            .collect();
        let mut down = BTreeSet::new();
        for id in lost.into_iter().filter(|_| services.iter().any(has_volume)) {
            if client.get::<Node>(&format!("/nodes/{id}")).await.is_ok_and(|node| node.status.state == "down")
            {
                down.insert(id);
            }
        }
        let kept = tasks.iter().filter(|task| !down.contains(&task.node_id));
        for task in kept.filter(|task| matches!(&*task.status.state, "starting" | "running")) {
            writers.entry(task.service_id.clone()).or_default().insert(task.node_id.clone());
        }
        Self { warnings: warnings(client, services).await, writers }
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
                    return Err(Failure::TimedOut(format!(
                        "Service {} is stopped, but node {} does not answer: its task there may still write to its volume. \
                         It is stopped when the node is back",
                        service.spec.name, node.description.hostname
                    )));
                }
            }
        }
        Ok(())
    }
}

async fn warnings(client: &Client, services: &[Service]) -> BTreeSet<String> {
    let has_mounts =
        |own: &&Service| own.spec.task_template.container_spec.mounts.iter().flatten().next().is_some();
    let names: BTreeSet<&String> = services.iter().filter(has_mounts).map(|own| &own.spec.name).collect();
    if names.is_empty() {
        return BTreeSet::new();
    }
    // An older daemon has no such call.
    let all: Vec<SwarmVolume> = client.get("/swarm/volumes").await.unwrap_or_default();
    let own = all.into_iter().filter(|volume| names.contains(&volume.service));
    own.map(|volume| volume.warning).filter(|warning| !warning.is_empty()).collect()
}

fn has_volume(service: &Service) -> bool {
    let mut mounts = service.spec.task_template.container_spec.mounts.iter().flatten();
    mounts.any(|mount| mount.kind == "volume" && !mount.source.is_empty())
}

fn is_stopped(service: &Service) -> bool {
    let replicated = service.spec.mode.as_ref().and_then(|mode| mode.replicated.as_ref());
    replicated.is_some_and(|mode| mode.replicas == Some(0))
}
