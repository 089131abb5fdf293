//! Sends the events of all nodes to one client. Nodes are asked only while it listens.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::time::Duration;

use axum::response::Response;
use futures::{StreamExt, stream};
use skep_api_base::context::api::Api;
use skep_api_base::context::uses::Uses;
use skep_api_base::http::body::{json_line, streamed};
use skep_api_base::http::refusal::Refusal;
use skep_api_base::http::refusal::unavailable;
use skep_api_base::relay::reports;
use skep_model::{Node, NodeId};
use skep_rest::{Event, EventBatch, EventOverview};
use skep_runtime::{Latest, Task};
use skep_store::View;
use tokio::sync::mpsc;

use super::daemon_events::{INFO, describe};
use super::live_usage::{NEW_MAX, RETRY};
use super::past_events;
use super::store_events::StoreEvents;
use super::stream::pause_after;
use crate::events::history::EventHistory;
use crate::events::visibility::Visibility;

/// A line has the newest events: at most so many routine ones, and as many warnings and errors.
const EVENTS_MAX: usize = 1000;

struct Watcher {
    api: Api,
    own: NodeId,
    visibility: Visibility,
    store: StoreEvents,
    /// For each node, why it cannot be read, and the task that reads it.
    readers: BTreeMap<NodeId, (Latest<Option<String>>, Task<()>)>,
    sender: mpsc::Sender<EventOverview>,
    received: mpsc::Receiver<EventOverview>,
    missing: Vec<String>,
    took: Duration,
}

/// Follows `GET /events` of one node.
struct NodeReader {
    api: Api,
    node: NodeId,
    hostname: String,
    visibility: Visibility,
    /// Every manager reports the swarm's own events, so they are taken from this one only.
    is_own: bool,
    /// Where to resume after a lost connection, in nanoseconds since 1970.
    since: u64,
    sender: mpsc::Sender<EventOverview>,
    problem: Latest<Option<String>>,
}

/// `GET /overview/events`. It ends when this node is no longer a manager.
pub async fn events(api: Api, history: Uses<EventHistory>) -> Result<Response, Refusal> {
    let (own, stop) = (api.managing()?.node, api.shutdown.clone().cancelled_owned());
    let (sender, received) = mpsc::channel(EVENTS_MAX);
    let mut watcher = Watcher {
        visibility: Visibility::new(&api),
        api,
        own,
        store: StoreEvents::default(),
        readers: BTreeMap::new(),
        sender,
        received,
        missing: Vec::new(),
        took: Duration::ZERO,
    };
    // The record is opened first, so that it has nothing that later batches bring.
    let past = past_events::read(&watcher.api, &history, &watcher.api.managing()?.view());
    let first = watcher.batch();
    let sent: BTreeSet<_> = first.iter().flat_map(|it| &it.events).map(|it| (it.id.clone(), it.at)).collect();
    let past = stream::once(past).flat_map(move |mut events| {
        events.retain(|event| !sent.contains(&(event.id.clone(), event.at)));
        let batch = |events: &[EventOverview]| EventBatch { events: events.to_vec(), missing: Vec::new() };
        stream::iter(events.chunks(EVENTS_MAX).map(batch).collect::<Vec<_>>())
    });
    let lines = stream::iter(first).chain(past).chain(stream::unfold(watcher, Watcher::next));
    Ok(streamed("application/json", lines.take_until(stop).map(|line| json_line(&line))))
}

impl Watcher {
    async fn next(mut self) -> Option<(EventBatch, Self)> {
        loop {
            self.api.env.sleep(pause_after(self.took)).await;
            let batch = self.batch()?;
            if !batch.events.is_empty() || batch.missing != self.missing {
                self.missing.clone_from(&batch.missing);
                return Some((batch, self));
            }
        }
    }

    fn batch(&mut self) -> Option<EventBatch> {
        let view = self.api.managing().ok().filter(|managing| managing.node == self.own)?.view();
        let began = self.api.env.uptime();
        self.follow_nodes(&view);
        let mut events = self.store.unsent(&view);
        events.extend(std::iter::from_fn(|| self.received.try_recv().ok()).take(EVENTS_MAX));
        events.sort_by_key(|event| std::cmp::Reverse(event.at));
        let (routine, problems): (Vec<_>, Vec<_>) =
            events.into_iter().partition(|event| event.severity == INFO);
        self.took = self.api.env.uptime().saturating_sub(began);
        Some(EventBatch {
            // Of two events with the same time, a failure is the later one.
            events: problems
                .into_iter()
                .take(EVENTS_MAX)
                .chain(routine.into_iter().take(EVENTS_MAX))
                .collect(),
            missing: self.readers.values().filter_map(|(problem, _)| problem.get()).collect(),
        })
    }

    fn follow_nodes(&mut self, view: &View) {
        self.readers.retain(|id, _| view.node(*id).is_some());
        let new = view.nodes().filter(|node| !self.readers.contains_key(&node.id));
        for node in new.take(NEW_MAX).collect::<Vec<_>>() {
            let reader = self.reader(node);
            self.readers.insert(
                node.id,
                (reader.problem.clone(), self.api.env.spawn("events of a node", reader.run())),
            );
        }
    }

    fn reader(&self, node: &Node) -> NodeReader {
        NodeReader {
            api: self.api.clone(),
            node: node.id,
            hostname: node.description.hostname.clone(),
            visibility: self.visibility.clone(),
            is_own: node.id == self.own,
            since: 1,
            sender: self.sender.clone(),
            problem: Latest::new(None),
        }
    }
}

impl NodeReader {
    async fn run(mut self) {
        loop {
            let Err(refusal) = self.read().await;
            self.problem.set(Some(format!("{}: {}", self.hostname, refusal.message)));
            self.api.env.sleep(RETRY).await;
        }
    }

    async fn read(&mut self) -> Result<Infallible, Refusal> {
        let since = self.since;
        let path = format!("/events?routine=0&since={}.{:09}", since / 1_000_000_000, since % 1_000_000_000);
        let mut lines = reports::follow::<Event>(&self.api, self.node, &path).await?;
        self.problem.set(None);
        while let Some(line) = lines.next().await {
            let event = line?;
            let is_new = event.time_nano >= since && (self.is_own || event.scope != "swarm");
            self.since = self.since.max(event.time_nano.saturating_add(1));
            if let Some(event) =
                describe(&event, &self.hostname).filter(|_| is_new && self.visibility.shows(&event))
            {
                self.sender.send(event).await.map_err(unavailable)?;
            }
        }
        Err(unavailable("the node has stopped answering"))
    }
}
