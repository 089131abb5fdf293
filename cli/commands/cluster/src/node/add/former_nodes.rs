//! Lets a host that has left the swarm, or was installed anew, take the place of the node that it was.
//!
//! That node is removed last. Until the host has reported its volumes, removing it would start their tasks empty elsewhere.

use std::time::Duration;

use skep_client::{Client, Failure, Nothing};
use skep_rest::{Diagnosis, Node, SwarmVolume};
use skep_terminal::output;

use super::steps::{change_node, node_id};
use crate::hosts::{Facts, Host, within};

/// How long the managers may take to find the volumes on the new node.
const VOLUMES_FOUND: Duration = Duration::from_secs(10);
const PATHS_RENEWED: Duration = Duration::from_secs(15);

/// Whether the node is a worker that is not connected, with the host's name and address.
pub(super) fn is_former_node(node: &Node, host: &Facts) -> bool {
    node.id != host.node_id()
        && node.status.state != "ready"
        && node.spec.role == "worker"
        && node.description.hostname == host.name()
        && host.addresses().any(|(_, address)| address.to_string() == node.status.addr)
}

/// Passes the node's labels on to the host's new one, and removes it unless tasks still wait for its data.
pub(super) async fn retire(manager: &Client, former: &Node, host: &Host) -> Result<(), Failure> {
    let mut labels = former.spec.labels.clone();
    labels.remove(skep_model::Node::PROMOTABLE_LABEL);
    change_node(manager, &node_id(host).await?, |spec| {
        for (key, value) in &labels {
            spec.labels.entry(key.clone()).or_insert_with(|| value.clone());
        }
    })
    .await?;
    let id = &former.id;
    let found = within(VOLUMES_FOUND, Duration::ZERO, async || {
        let volumes: Vec<SwarmVolume> =
            manager.get("/swarm/volumes").await.map_err(|failure| failure.to_string())?;
        match volumes.iter().find(|volume| needs_node(volume, former)) {
            Some(volume) => Err(format!("volume {} has not been found on the host", volume.name)),
            None => Ok(()),
        }
    });
    if let Err(reason) = found.await {
        output::warning(&format!(
            "WARNING: {} is listed twice, because {reason}. Recover it with \"skep volume failover\" or \"skep volume restore\", \
             and then run \"skep node rm {id}\"",
            host.facts.name()
        ));
        return Ok(());
    }
    let _: Nothing = manager.delete(&format!("/nodes/{id}")).await?;
    // The other nodes need a moment to reach the same address with its new key. What remains is left to the closing checks.
    let settled = within(PATHS_RENEWED, Duration::ZERO, async || {
        let found: Diagnosis = manager.get("/doctor").await.map_err(|failure| failure.to_string())?;
        if found.findings.iter().any(|finding| finding.is_fault()) {
            Err("the checks do not pass yet".into())
        } else {
            Ok(())
        }
    });
    drop(settled.await);
    host.say(&format!("has taken the place of node {id}"))
}

/// Whether the node is known to have a service's data, or a copy of data that is lost.
fn needs_node(volume: &SwarmVolume, node: &Node) -> bool {
    let mut copies = volume.protection.iter().flat_map(|protection| &protection.copies);
    let has_last_copy =
        volume.node_state != "ready" && copies.any(|copy| copy.hostname == node.description.hostname);
    volume.slot > 0 && !volume.service.is_empty() && (volume.node_id == node.id || has_last_copy)
}

#[cfg(test)]
mod tests {
    use super::super::plan_test::{host, member};
    use super::*;

    #[test]
    fn a_host_replaces_only_a_worker_that_is_down_and_had_its_name_and_address() {
        let (itself, mut node) = member(2, "worker");
        assert!(!is_former_node(&node, &host(2, "")));
        node.status.state = "down".into();
        assert!(is_former_node(&node, &host(2, "")));
        for other in [itself, host(3, "name=h2"), host(2, "name=h3")] {
            assert!(!is_former_node(&node, &other), "{other:?}");
        }
        node.spec.role = "manager".into();
        assert!(!is_former_node(&node, &host(2, "")));
    }
}
