//! Answers `GET /events`, and keeps the latest events for it.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use axum::response::Response;
use futures::{Stream, StreamExt, stream};
use parking_lot::Mutex;
use skep_model::{ImageName, STACK_LABEL, TASK_ID_LABEL, Timestamp};
use skep_rest::Event;
use skep_runtime::{Env, Latest};

use crate::context::api::Api;
use crate::context::uses::Uses;
use crate::host::daemon::DaemonHost;
use crate::http::body::{json_line, streamed};
use crate::http::filters::Filters;
use crate::http::params::Params;
use crate::http::refusal::Refusal;
use crate::http::time_parameter::parse_time;

/// Number of events kept for the `since` parameter and for slow readers.
const EVENTS_KEPT: usize = 1024;
/// How long a call that enters a swarm waits until the swarm's events are recorded.
const FOLLOW_TIMEOUT: Duration = Duration::from_millis(300);
/// The filters for events. Those in `OBJECTS` name an object by id or name.
const FILTERS: &[&str] = &["type", "event", "scope", "label", "daemon"];
const OBJECTS: &[&str] = &["container", "image", "service", "node", "network", "secret", "config", "stack"];

/// The latest events of this daemon, numbered from 1.
#[derive(Clone, Debug)]
pub(crate) struct EventHistory {
    kept: Arc<Mutex<VecDeque<(u64, Event)>>>,
    newest: Latest<u64>,
    /// Whether events of the swarm's objects are being recorded.
    pub(crate) following: Latest<bool>,
    /// Changes each time this node may have become a manager.
    pub(crate) entered: Latest<u64>,
}

impl EventHistory {
    /// Creates an empty history.
    pub(crate) fn new() -> Self {
        Self {
            kept: Arc::default(),
            newest: Latest::new(0),
            following: Latest::new(false),
            entered: Latest::new(0),
        }
    }

    /// Records the node's events until there are no more.
    pub(crate) async fn record(self, host: Arc<dyn DaemonHost>) {
        let mut events = host.events();
        while let Some(event) = events.next().await {
            self.push(event);
        }
    }

    /// Called when this node has entered a swarm. Waits until the swarm's events are recorded, so that none
    /// is missed.
    pub(crate) async fn enter_swarm(&self, env: &Env) {
        self.entered.update(|count| *count += 1);
        if env.timeout(FOLLOW_TIMEOUT, self.following.wait_for(|following| *following)).await.is_err() {
            tracing::debug!("the swarm's events are not recorded: this node is not a manager");
        }
    }

    pub(crate) fn push(&self, event: Event) {
        let event = event.with_old_fields();
        let number = self.newest.get() + 1;
        {
            let mut kept = self.kept.lock();
            kept.push_back((number, event));
            if kept.len() > EVENTS_KEPT {
                kept.pop_front();
            }
        }
        self.newest.set(number);
    }

    /// The kept events and the number of the newest one.
    fn past(&self) -> (u64, Vec<Event>) {
        let kept = self.kept.lock();
        let newest = kept.back().map_or(0, |entry| entry.0);
        (newest, kept.iter().map(|entry| entry.1.clone()).collect())
    }

    fn after(self, seen: u64) -> impl Stream<Item = Event> + Send {
        stream::unfold((self, seen), |(history, seen)| async move {
            history.newest.wait_for(|newest| *newest > seen).await;
            // A reader that is too slow misses events and continues with the oldest one kept.
            let next = history.kept.lock().iter().find(|entry| entry.0 > seen).cloned();
            next.map(|(number, event)| (event, (history, number)))
        })
    }
}

/// Streams events from `since` to `until` (default: shutdown). Without both, only new events.
pub(crate) async fn events(
    api: Api,
    events: Uses<EventHistory>,
    params: Params,
) -> Result<Response, Refusal> {
    let filters = params.filters(&[FILTERS, OBJECTS].concat())?;
    let now = api.env.now();
    let moment = |key: &str| params.get(key).map(|text| parse_time(key, text, now)).transpose();
    let (since, until) = (moment("since")?, moment("until")?);
    let (newest, mut past) = events.past();
    let own = api.clone();
    let wanted = move |event: &Event| {
        let at = Timestamp::from_nanos(event.time_nano);
        since.is_none_or(|since| at >= since)
            && until.is_none_or(|until| at <= until)
            && fits(&filters, event)
            && is_visible(&own, event)
    };
    past.retain(|event| (since.is_some() || until.is_some()) && wanted(event));
    let ended = api.shutdown.clone().cancelled_owned();
    let env = api.env.clone();
    let end = async move {
        match until {
            Some(until) => env.sleep_until(until).await,
            None => std::future::pending().await,
        }
    };
    let live =
        EventHistory::clone(&events).after(newest).filter(move |event| std::future::ready(wanted(event)));
    let all = stream::iter(past).chain(live.take_until(Box::pin(end))).take_until(Box::pin(ended));
    Ok(streamed("application/json", all.map(|event| json_line(&event))))
}

/// Without all rights, a caller sees the events of nodes, and those of its stacks' objects and tasks.
pub(crate) fn is_visible(api: &Api, event: &Event) -> bool {
    let attributes = &event.actor.attributes;
    // The action of an exec has its arguments.
    let is_of_task = event.kind == "container"
        && attributes.contains_key(TASK_ID_LABEL)
        && !event.action.starts_with("exec_");
    api.confined().is_none()
        || event.kind == "node"
        || ((event.scope == "swarm" || is_of_task)
            && api.sees(attributes.get(STACK_LABEL).map(String::as_str)))
}

fn fits(filters: &Filters, event: &Event) -> bool {
    let actor = &event.actor;
    let names = |value: &str| {
        let name = actor.attributes.get("name");
        actor.id.starts_with(value) || name.is_some_and(|name| name == value)
    };
    filters.any("type", |value| event.kind == value)
        && filters.any("event", |value| is_action(value, &event.action))
        && filters.any("scope", |value| event.scope == value)
        && filters.labels("label", &actor.attributes)
        && filters.any("daemon", |value| event.kind == "daemon" && names(value))
        && OBJECTS.iter().all(|kind| filters.any(kind, |value| of_object(event, kind, value, names(value))))
}

/// Whether the filter's value is this action. Some actions end with details, as in `health_status: healthy`.
fn is_action(value: &str, action: &str) -> bool {
    let has_details = ["health_status", "exec_create", "exec_start"].contains(&value);
    value == action || (has_details && action.starts_with(value))
}

/// Whether an event concerns this object, or a container that belongs to it. An image is also found without
/// its tag.
fn of_object(event: &Event, kind: &str, value: &str, named: bool) -> bool {
    let attributes = &event.actor.attributes;
    let is_it =
        |found: &String| found == value || (kind == "image" && ImageName::split(found).repository == value);
    (event.kind == kind && (named || attributes.get("name").is_some_and(is_it)))
        || attributes.get(kind).is_some_and(is_it)
}
