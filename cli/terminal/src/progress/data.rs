//! Tells what a change that has converged means for the data in volumes.

use std::collections::BTreeSet;

use skep_client::{Client, Failure};
use skep_model::KEEP_DATA_LABEL;
use skep_rest::{Node, Service, SwarmVolume, Task};

use crate::output;

/// What was known of the services' volumes before the change.
#[derive(Debug, Default)]
pub(super) struct DataBefore {
    warnings: BTreeSet<String>,
    writers: BTreeSet<Writer>,
}

/// A node on which a service had a running task.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Writer {
    service_id: String,
    node_id: String,
    /// Whether the node was already down.
    was_lost: bool,
}

impl DataBefore {
    pub(super) async fn of(client: &Client, services: &[Service], tasks: &[Task]) -> Self {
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
        let running = tasks.iter().filter(|task| matches!(&*task.status.state, "starting" | "running"));
        let writers = running.map(|task| Writer {
            service_id: task.service_id.clone(),
            node_id: task.node_id.clone(),
            was_lost: down.contains(&task.node_id),
        });
        let writers = writers.collect();
        Self { warnings: warnings(client, services).await, writers }
    }

    /// Warns of tasks that have started away from their data.
    pub(super) async fn warn(&self, client: &Client, services: &[Service]) {
        for warning in warnings(client, services).await.difference(&self.warnings) {
            output::warning(&format!("WARNING: {warning}"));
        }
    }

    /// Checks that the programs of stopped services no longer write. A node that was down before the change counts only `with_lost`.
    ///
    /// # Errors
    /// If such a service has had a task and data on a node that does not answer.
    pub(super) async fn check_stopped(
        &self,
        client: &Client,
        services: &[Service],
        with_lost: bool,
    ) -> Result<(), Failure> {
        for service in services.iter().filter(|service| may_have_data(service) && is_stopped(service)) {
            let own = self.writers.iter().filter(|writer| writer.service_id == service.id);
            for writer in own.filter(|writer| with_lost || !writer.was_lost) {
                let node = match client.get::<Node>(&format!("/nodes/{}", writer.node_id)).await {
                    Ok(node) => node,
                    // A node that was removed has been given up. Not every role may see nodes.
                    Err(Failure::Daemon { status: 403 | 404, .. }) => continue,
                    Err(failure) => return Err(failure),
                };
                if node.status.state != "ready" && writer.has_data(client, service).await {
                    return Err(may_still_write(service, &node.description.hostname));
                }
            }
        }
        Ok(())
    }
}

impl Writer {
    /// Whether the service's data is on this node. Once that has gone on elsewhere, a lost task no longer matters.
    async fn has_data(&self, client: &Client, service: &Service) -> bool {
        // The list lacks volumes on file servers.
        if !self.was_lost && has_volume(service) {
            return true;
        }
        let is_here =
            |volume: &SwarmVolume| volume.service == service.spec.name && volume.node_id == self.node_id;
        // Without the list, nothing shows that it is safe.
        swarm_volumes(client).await.map_or(true, |volumes| volumes.iter().any(is_here))
    }
}

fn may_still_write(service: &Service, host: &str) -> Failure {
    Failure::TimedOut(format!(
        "Service {} is stopped, but node {host} does not answer: its task there may still write to its volume. It is stopped \
         when the node is back",
        service.spec.name
    ))
}

async fn swarm_volumes(client: &Client) -> Result<Vec<SwarmVolume>, Failure> {
    client.get("/swarm/volumes").await
}

async fn warnings(client: &Client, services: &[Service]) -> BTreeSet<String> {
    let has_mounts =
        |own: &&Service| own.spec.task_template.container_spec.mounts.iter().flatten().next().is_some();
    let names: BTreeSet<&String> = services.iter().filter(has_mounts).map(|own| &own.spec.name).collect();
    if names.is_empty() {
        return BTreeSet::new();
    }
    let own = swarm_volumes(client)
        .await
        .unwrap_or_default()
        .into_iter()
        .filter(|volume| names.contains(&volume.service));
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
