//! Leaves signs of life on the disk, from which the daemon after a reboot tells when the host was off.

use std::sync::Weak;
use std::time::Duration;

use skep_node_base::state::node::Node;
use skep_runtime::Env;

/// How often the running services are read. The engine writes far less often.
const PERIOD: Duration = Duration::from_secs(10);

/// Runs as long as the node exists.
pub(crate) async fn record(node: Weak<Node>, env: Env) {
    while let Some(engine) = node.upgrade().map(|node| node.engine.running()) {
        if let Some(engine) = engine {
            // Fails if the daemon is stopping.
            let _ = env.spawn_blocking("sign of life", move || engine.note_uptime()).await;
        }
        env.sleep(PERIOD).await;
    }
}

pub(crate) async fn note_stop(node: &Node) {
    if let Some(engine) = node.engine.running() {
        // Without the note, the next downtime merely seems longer.
        let _ = node.env.spawn_blocking("sign of life", move || engine.note_stop()).await;
    }
}
