//! Encrypted networks between the lab's nodes, for tests.

use std::os::unix::fs::MetadataExt;

use skep_model::{EndpointService, EndpointTable};

use super::{Node, eventually};

impl Node {
    /// The table that managers send to this node if network 1 is encrypted.
    pub(crate) fn sealed_table(
        &self,
        version: u64,
        nodes: &[&Self],
        services: &[EndpointService],
    ) -> EndpointTable {
        let mut table = self.table(version, nodes, services.to_vec());
        table.networks[0].encrypted = true;
        table
    }

    /// Number of its own keys that the node stores.
    pub(crate) fn keys_on_disk(&self) -> usize {
        std::fs::read_to_string(self.state().join("tunnel-keys")).unwrap().lines().count()
    }

    /// Number of threads in the node's namespace that encrypt or decrypt.
    pub(crate) fn seal_threads(&self) -> usize {
        let own = self.namespace_id();
        let tasks = std::fs::read_dir("/proc/self/task").unwrap().flatten();
        let seals = |task: &std::fs::DirEntry| {
            let name = std::fs::read_to_string(task.path().join("comm")).unwrap_or_default();
            let namespace = std::fs::metadata(task.path().join("ns/net")).map(|it| it.ino()).ok();
            name.starts_with("skep-seal") && namespace == Some(own)
        };
        tasks.filter(seals).count()
    }

    fn namespace_id(&self) -> u64 {
        std::fs::File::from(self.namespace.try_clone().unwrap()).metadata().unwrap().ino()
    }
}

/// Applies tables with these services to all nodes; network 1 is encrypted.
pub(crate) async fn follow_sealed(version: u64, nodes: &[&Node], services: &[EndpointService]) {
    for node in nodes {
        node.network.apply(&node.sealed_table(version, nodes, services)).await.unwrap();
    }
}

/// Waits until every two of these nodes have a session.
pub(crate) async fn connected(nodes: &[&Node]) {
    connected_by(nodes, false).await;
}

/// The same; with `newest`, each session must use the newest keys.
pub(crate) async fn connected_by(nodes: &[&Node], newest: bool) {
    for node in nodes {
        eventually(async || {
            let report = node.network.tunnel_report().await.unwrap();
            let done = report.sealed.iter().filter(|peer| peer.connected && (peer.newest || !newest)).count();
            done == nodes.len() - 1
        })
        .await;
    }
}
