//! Follows what all nodes use, as long as one client watches.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use skep_api_base::context::api::Api;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::http::refusal::unavailable;
use skep_api_base::relay::reports;
use skep_model::{NodeId, NodeState};
use skep_rest::NodeUsage;
use skep_runtime::Task;
use skep_store::View;
use tokio::sync::watch;

/// Time before a node that did not answer is asked again.
pub(super) const RETRY: Duration = Duration::from_secs(5);
/// A node that sends nothing for so long is asked again.
const SILENCE_MAX: Duration = Duration::from_secs(15);
/// Largest number of calls that are begun at once. The others follow in the next rounds.
pub(super) const NEW_MAX: usize = 32;

/// One open call to each node that is ready. Dropping it ends them.
#[derive(Default)]
pub(super) struct LiveUsage(BTreeMap<NodeId, (watch::Receiver<NodeUsage>, Task<()>)>);

impl LiveUsage {
    /// The newest figures of the nodes that have sent some since the last time.
    pub(super) fn changes(&mut self, api: &Api, view: &View) -> BTreeMap<String, Option<NodeUsage>> {
        let is_ready = |node: &Arc<skep_model::Node>| node.status.state == NodeState::Ready;
        let mut changes = BTreeMap::new();
        self.0.retain(|id, (usage, _)| {
            let stays = view.node(*id).is_some_and(is_ready);
            if !stays || usage.has_changed().unwrap_or_default() {
                changes.insert(
                    id.to_string(),
                    stays.then(|| visible(api, view, usage.borrow_and_update().clone())),
                );
            }
            stays
        });
        let new = view.nodes().filter(|node| is_ready(node) && !self.0.contains_key(&node.id));
        for node in new.take(NEW_MAX).collect::<Vec<_>>() {
            let (sender, usage) = watch::channel(NodeUsage::default());
            self.0.insert(
                node.id,
                (usage, api.env.spawn("usage of a node", keep(api.clone(), node.id, sender))),
            );
        }
        changes
    }
}

fn visible(api: &Api, view: &View, mut usage: NodeUsage) -> NodeUsage {
    if api.confined().is_some() {
        usage.tasks.retain(|id, _| id.parse().is_ok_and(|id| view.task(id).is_some()));
        usage.containers.clear();
    }
    usage
}

async fn keep(api: Api, node: NodeId, usage: watch::Sender<NodeUsage>) {
    loop {
        let Err(refusal) = listen(&api, node, &usage).await;
        usage.send_replace(NodeUsage { error: refusal.message, ..NodeUsage::default() });
        api.env.sleep(RETRY).await;
    }
}

async fn listen(
    api: &Api,
    node: NodeId,
    usage: &watch::Sender<NodeUsage>,
) -> Result<std::convert::Infallible, Refusal> {
    let mut lines = reports::follow(api, node, "/system/usage").await?;
    while let Ok(Some(line)) = api.env.timeout(SILENCE_MAX, lines.next()).await {
        usage.send_replace(line?);
    }
    Err(unavailable("the node has stopped answering"))
}
