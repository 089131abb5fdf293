//! Waits for a node's report of its volumes, so that a deletion or rename does not overlook a new one.

use std::time::Duration;

use skep_api_base::context::api::Api;
use skep_api_base::http::refusal::{Refusal, unavailable};
use skep_api_base::relay::reports::read;
use skep_model::{NodeId, limits};
use skep_rest::Volumes;

const PAUSE: Duration = Duration::from_millis(200);
/// How long a node may take to list its volumes.
const PATIENCE: Duration = Duration::from_secs(5);

/// Returns when the swarm knows which of these volumes the node has. Nodes report a new one after a moment, and global
/// services have no records of theirs. If the node does not answer, its last report counts.
pub(crate) async fn until_reported(api: &Api, node: NodeId, names: &[String]) -> Result<(), Refusal> {
    let end = api.env.uptime() + limits::VOLUME_REPORT_WAIT;
    while let Ok(Ok(list)) = api.env.timeout(PATIENCE, read::<Volumes>(api, node, "/volumes")).await {
        let view = api.managing()?.control.view();
        let Some(node) = view.node(node) else { break };
        let present = list.volumes.iter().flatten().map(|it| &it.name);
        let Some(name) = present.filter(|name| names.contains(name)).find(|name| !node.has_volume(name))
        else {
            break;
        };
        if api.env.uptime() > end {
            return Err(unavailable(format!(
                "{} has not reported its volume {name}",
                node.description.hostname
            )));
        }
        api.env.sleep(PAUSE).await;
    }
    Ok(())
}
