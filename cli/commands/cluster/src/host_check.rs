//! Checks the host for `swarm init`, `swarm join` and `up`, and names what will not work.

use std::net::SocketAddr;

use skep_client::{Client, Failure};
use skep_model::protocol::IMAGE_PORT;
use skep_rest::{Finding, Info};
use skep_terminal::output;

/// The call that [`after`] makes.
pub const PATH: &str = "/doctor/host";

/// Does the work and then checks the host, even if the work has failed: a finding may be the reason. Both at once
/// would load the same kernel modules, which fails with busybox's modprobe.
pub async fn after<T>(client: &Client, work: impl Future<Output = T>) -> T {
    let done = work.await;
    report(client, PATH).await;
    done
}

/// Names the ports of this node that its firewall keeps closed to other nodes.
pub(crate) async fn node_ports(client: &Client) -> Result<(), Failure> {
    let swarm = client.get::<Info>("/info").await?.swarm;
    let tunnel = swarm.cluster.as_ref().map(|cluster| cluster.data_path_port).filter(|port| *port != 0);
    let mut path = format!("/doctor/host?tcp={IMAGE_PORT}");
    // A worker's API does not show the swarm's settings.
    path += &tunnel.map_or_else(|| "&udp=data-path".to_owned(), |port| format!("&udp={port}"));
    if let Some(tunnel) = tunnel
        && swarm
            .cluster
            .as_ref()
            .is_some_and(|cluster| cluster.spec.encryption_config.encrypt_networks == Some(true))
    {
        path += &format!("&udp={}", tunnel + 1);
    }
    let own = swarm.remote_managers.iter().flatten().find(|manager| manager.node_id == swarm.node_id);
    if let Some(address) = own.and_then(|manager| manager.addr.parse::<SocketAddr>().ok()) {
        path += &format!("&tcp={}", address.port());
    }
    report(client, &path).await;
    Ok(())
}

async fn report(client: &Client, path: &str) {
    // The check only adds advice. Its error must not hide the outcome of the work, which may have failed for the same reason.
    let found: Vec<Finding> = client.get(path).await.unwrap_or_default();
    found.iter().for_each(|finding| output::warning(&output::finding(finding)));
}
