//! Reads the events of the other nodes, for a client of a manager.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::stream::{self, BoxStream, StreamExt};
use parking_lot::Mutex;
use skep_api_base::context::api::Api;
use skep_api_base::http::refusal::{Refusal, unavailable};
use skep_api_base::relay::reports;
use skep_model::{Node, NodeId};
use skep_rest::{Event, EventActor, MISSING_EVENTS};

use super::by_time::Events;

/// How long a node may take for the next of its past events.
const SILENCE_MAX: Duration = Duration::from_secs(10);
/// How often new nodes are looked for, lost ones are tried again, and a quiet one is checked for being down.
const LOOK: Duration = Duration::from_secs(1);

#[derive(Clone)]
pub(super) struct OtherNodes {
    api: Api,
    /// The nodes that were named as missing, and have not answered since.
    missing: Arc<Mutex<BTreeSet<NodeId>>>,
}

struct NodeEvents {
    nodes: OtherNodes,
    node: Arc<Node>,
    since_ns: u64,
    /// None for events that are followed.
    until_ns: Option<u64>,
    lines: Option<BoxStream<'static, Result<Event, Refusal>>>,
    failures: u32,
}

impl OtherNodes {
    pub(super) fn new(api: Api) -> Self {
        Self { api, missing: Arc::default() }
    }

    /// Each node's events between these times, both included.
    pub(super) fn past(&self, since_ns: u64, until_ns: u64) -> Vec<Events> {
        self.list().into_iter().map(|node| self.of(node, since_ns, Some(until_ns))).collect()
    }

    /// The events from this time on, as they come, also of nodes that restart or join.
    pub(super) fn follow(self, since_ns: u64) -> Events {
        let new_nodes = stream::unfold((self, BTreeSet::new()), move |(nodes, mut known)| async move {
            loop {
                if let Some(node) = nodes.list().into_iter().find(|node| known.insert(node.id)) {
                    return Some((nodes.of(node, since_ns, None), (nodes, known)));
                }
                nodes.api.env.sleep(LOOK).await;
            }
        });
        new_nodes.flatten_unordered(None).boxed()
    }

    fn of(&self, node: Arc<Node>, since_ns: u64, until_ns: Option<u64>) -> Events {
        let own = NodeEvents { nodes: self.clone(), node, since_ns, until_ns, lines: None, failures: 0 };
        stream::unfold(own, async |mut own| Some((own.next().await?, own))).boxed()
    }

    /// Without those that have not yet said who they are. None on a node that is no manager.
    fn list(&self) -> Vec<Arc<Node>> {
        let Ok(own) = self.api.managing() else { return Vec::new() };
        let is_other = |node: &&Arc<Node>| node.id != own.node && !node.description.hostname.is_empty();
        own.control.view().nodes().filter(is_other).cloned().collect()
    }

    fn find(&self, node: NodeId) -> Option<Arc<Node>> {
        self.api.managing().ok()?.control.view().node(node).cloned()
    }
}

impl NodeEvents {
    async fn next(&mut self) -> Option<Event> {
        loop {
            if self.failures > 0 {
                if self.until_ns.is_some() {
                    return None;
                }
                self.nodes.api.env.sleep(LOOK).await;
                self.nodes.find(self.node.id)?;
            }
            let refusal = match Box::pin(self.read()).await {
                Ok(event) => return event,
                Err(refusal) => refusal,
            };
            (self.lines, self.failures) = (None, self.failures.saturating_add(1));
            // An interruption that the first attempt mends is not worth a word.
            if (self.until_ns.is_some() || self.failures > 1)
                && self.nodes.missing.lock().insert(self.node.id)
            {
                return Some(self.missing(refusal.message));
            }
        }
    }

    /// The next event that is the node's own. Those of the swarm are known here too.
    async fn read(&mut self) -> Result<Option<Event>, Refusal> {
        let (api, id) = (&self.nodes.api, self.node.id);
        let lines = match &mut self.lines {
            Some(lines) => lines,
            None => {
                let seconds = |ns: u64| format!("{}.{:09}", ns / 1_000_000_000, ns % 1_000_000_000);
                let until = self.until_ns.map(seconds).unwrap_or_default();
                let path = format!("/events?since={}&until={until}", seconds(self.since_ns));
                let lines = reports::follow(api, id, &path).await?;
                self.nodes.missing.lock().remove(&id);
                self.failures = 0;
                self.lines.insert(lines)
            }
        };
        loop {
            let mut event = match api.env.timeout(SILENCE_MAX, lines.next()).await {
                Ok(Some(event)) => event?,
                Ok(None) if self.until_ns.is_some() => return Ok(None),
                Err(_) if self.until_ns.is_none() && self.nodes.find(id).is_some_and(|it| it.may_be_up()) => {
                    continue;
                }
                Ok(None) | Err(_) => return Err(unavailable("the node has stopped answering")),
            };
            if event.scope != "swarm" {
                self.since_ns = self.since_ns.max(event.time_nano.saturating_add(1));
                event.actor.attributes.insert("node".into(), self.node.description.hostname.clone());
                return Ok(Some(event));
            }
        }
    }

    fn missing(&self, reason: String) -> Event {
        let attributes = [("name".into(), self.node.description.hostname.clone()), ("reason".into(), reason)];
        let time_nano = self.nodes.api.env.now().as_nanos();
        Event {
            kind: "node".into(),
            action: MISSING_EVENTS.into(),
            actor: EventActor { id: self.node.id.to_string(), attributes: attributes.into() },
            scope: "swarm".into(),
            time: time_nano / 1_000_000_000,
            time_nano,
            ..Event::default()
        }
    }
}
