//! Warns that the daemon is a locked manager, which cannot talk to its swarm.

use skep_client::Client;
use skep_rest::Info;
use skep_terminal::output;

pub(super) async fn warn_if_locked(client: &Client, consequence: &str) {
    if client.get::<Info>("/info").await.is_ok_and(|info| info.swarm.local_node_state == "locked") {
        output::warning(&format!(
            "WARNING: this manager is locked, so {consequence}. Run \"skep swarm unlock\"."
        ));
    }
}
