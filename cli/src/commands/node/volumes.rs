//! Tells the operator what draining or removing a node means for the data on it.

use skep_rest::SwarmVolume;

use crate::client::Client;
use crate::output;

/// The volumes that services have on a node, given by id.
pub(super) async fn on(client: &Client, node: &str) -> Vec<SwarmVolume> {
    // An older daemon has no such call.
    let all: Vec<SwarmVolume> = client.get("/swarm/volumes").await.unwrap_or_default();
    all.into_iter().filter(|volume| volume.in_use && volume.node_id == node).collect()
}

/// Warns of each volume of a node that was drained or, with `removed`, removed.
pub(super) fn warn(volumes: &[SwarmVolume], removed: bool) {
    for SwarmVolume { name, hostname, node_state, service, slot, .. } in volumes {
        let outcome = match (removed || node_state == "down", slot) {
            (true, 0) => format!("the global service {service} loses this data"),
            (false, 0) => continue,
            (true, _) => format!("{service}.{slot} starts on another node WITHOUT this data"),
            (false, _) => format!("{service}.{slot} stops and waits until {hostname} is active again"),
        };
        output::warning(&format!("WARNING: volume {name} is on {hostname}, so {outcome}"));
    }
}
