//! Asks nodes what they keep of a service besides its lines: its name, and its series of failures.

use std::time::Duration;

use futures::{StreamExt, stream};
use skep_api_base::context::api::Api;
use skep_api_base::relay::reports;
use skep_logstore::KeptService;
use skep_model::NodeId;

const NODES_AT_ONCE: usize = 32;

/// What these nodes know of the services with this id or name. Those that do not answer in time are left out.
pub(crate) async fn kept_services(
    api: &Api,
    nodes: Vec<NodeId>,
    reference: &str,
    patience: Duration,
) -> Vec<(NodeId, KeptService)> {
    let encoded: String = reference.bytes().map(|byte| format!("%{byte:02X}")).collect();
    let path = &format!("/system/logs/services?service={encoded}");
    let answers = stream::iter(nodes).map(|node| async move {
        let found = api.env.timeout(patience, reports::read::<Vec<KeptService>>(api, node, path)).await;
        stream::iter(found.into_iter().flatten().flatten().map(move |service| (node, service)))
    });
    answers.buffer_unordered(NODES_AT_ONCE).flatten().collect().await
}
