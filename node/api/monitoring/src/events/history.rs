//! Answers `GET /events`, and keeps events for it.

use std::collections::VecDeque;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use axum::response::Response;
use futures::stream::BoxStream;
use futures::{Stream, StreamExt, stream};
use parking_lot::Mutex;
use serde::Serialize;
use serde::de::DeserializeOwned;
use skep_api_base::context::api::Api;
use skep_api_base::context::uses::Uses;
use skep_api_base::host::daemon::DaemonHost;
use skep_api_base::http::body::{json_line, streamed};
use skep_api_base::http::filters::Filters;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::http::time_parameter::parse_time;
use skep_model::{ImageName, TASK_ID_LABEL, Timestamp};
use skep_rest::{Event, MISSING_EVENTS};
use skep_runtime::{Env, Latest};

use super::by_time::{Events, by_time};
use super::journal::Journal;
use super::other_nodes::OtherNodes;
use super::visibility::Visibility;

/// Number of events kept in memory, for slow readers and for times when the disk is full.
const EVENTS_KEPT: usize = 1024;
/// How long a call that enters a swarm waits until the swarm's events are recorded.
const FOLLOW_TIMEOUT: Duration = Duration::from_millis(300);
/// The filters for events. Those in `OBJECTS` name an object by id or name.
const FILTERS: &[&str] = &["type", "event", "scope", "label", "daemon"];
const OBJECTS: &[&str] = &["container", "image", "service", "node", "network", "secret", "config", "stack"];

/// The events that this node has seen. Those of this daemon are numbered from 1.
#[derive(Clone, Debug)]
pub struct EventHistory {
    recorder: Arc<tokio::sync::Mutex<Recorder>>,
    latest: Arc<Mutex<VecDeque<LatestEvent>>>,
    newest: Latest<u64>,
    /// Whether events of the swarm's objects are being recorded.
    pub(crate) following: Latest<bool>,
    /// Changes each time this node may have become a manager.
    pub(crate) entered: Latest<u64>,
}

/// Adds to the history. Its methods block.
#[derive(Debug)]
pub struct Recorder {
    latest: Arc<Mutex<VecDeque<LatestEvent>>>,
    newest: Latest<u64>,
    routine: Journal,
    others: Journal,
    overview: Journal,
}

#[derive(Clone, Debug)]
struct LatestEvent {
    number: u64,
    event: Event,
    is_on_disk: bool,
}

impl EventHistory {
    /// Continues the history in this directory.
    pub fn new(directory: Option<PathBuf>) -> Self {
        let [routine, others, overview] = ["containers", "node", "tasks"]
            .map(|name| Journal::new(directory.as_ref().map(|it| it.join(name))));
        let (latest, newest) = (Arc::default(), Latest::new(0));
        let recorder =
            Recorder { latest: Arc::clone(&latest), newest: newest.clone(), routine, others, overview };
        Self {
            recorder: Arc::new(recorder.into()),
            latest,
            newest,
            following: Latest::new(false),
            entered: Latest::new(0),
        }
    }

    /// Records the node's events until there are no more.
    pub async fn record(self, host: Arc<dyn DaemonHost>) {
        let mut events = host.events().ready_chunks(EVENTS_KEPT);
        while let Some(events) = events.next().await {
            self.write(|recorder| events.into_iter().for_each(|event| recorder.push(event))).await;
        }
    }

    /// Called when this node has entered a swarm. Waits until the swarm's events are recorded, so that none
    /// is missed.
    pub async fn enter_swarm(&self, env: &Env) {
        self.entered.update(|count| *count += 1);
        if env.timeout(FOLLOW_TIMEOUT, self.following.wait_for(|following| *following)).await.is_err() {
            tracing::debug!("the swarm's events are not recorded: this node is not a manager");
        }
    }

    /// On another thread, because a stalled disk must not stop the daemon's other work.
    pub(super) async fn write(&self, work: impl FnOnce(&mut Recorder) + Send + 'static) {
        let mut recorder = Arc::clone(&self.recorder).lock_owned().await;
        // It fails only as the daemon ends.
        let _ = skep_runtime::spawn_blocking(move || work(&mut recorder)).await;
    }

    pub(crate) fn overview<T: DeserializeOwned + Send + 'static>(
        &self,
        since_ns: u64,
    ) -> BoxStream<'static, T> {
        let recorder = Arc::clone(&self.recorder);
        stream::once(async move { recorder.lock().await.overview.read(since_ns) }).flatten().boxed()
    }

    /// The number of the newest event, and the events up to it from this time on, if any.
    async fn past(&self, since_ns: Option<u64>, with_routine: bool) -> (u64, Vec<Events>) {
        let Some(since_ns) = since_ns else { return (self.newest.get(), Vec::new()) };
        let kept = self.recorder.lock().await;
        let unsaved: Vec<_> =
            self.latest.lock().iter().filter(|it| !it.is_on_disk).map(|it| it.event.clone()).collect();
        let mut past = vec![kept.others.read(since_ns), stream::iter(unsaved).boxed()];
        past.extend(with_routine.then(|| kept.routine.read(since_ns)));
        (self.newest.get(), past)
    }

    fn after(self, seen: u64) -> impl Stream<Item = Event> + Send {
        stream::unfold((self, seen), |(history, seen)| async move {
            history.newest.wait_for(|newest| *newest > seen).await;
            // A reader that is too slow misses events and continues with the oldest one kept.
            let next = history.latest.lock().iter().find(|latest| latest.number > seen).cloned();
            next.map(|latest| (latest.event, (history, latest.number)))
        })
    }
}

impl Recorder {
    pub(super) fn push(&mut self, event: Event) {
        let event = event.with_old_fields();
        let journal = if is_routine(&event) { &mut self.routine } else { &mut self.others };
        let is_on_disk = journal.append(event.time_nano, &event);
        let (number, mut latest) = (self.newest.get() + 1, self.latest.lock());
        latest.push_back(LatestEvent { number, event, is_on_disk });
        if latest.len() > EVENTS_KEPT {
            latest.pop_front();
        }
        self.newest.set(number);
    }

    /// Keeps something for the dashboard, which `GET /events` does not show.
    pub(crate) fn keep_overview(&mut self, at_ns: u64, value: &impl Serialize) {
        self.overview.append(at_ns, value);
    }
}

/// The steps in the life of a task's container. A crash loop makes thousands, which must not push out other events.
fn is_routine(event: &Event) -> bool {
    event.actor.attributes.contains_key(TASK_ID_LABEL)
        && !matches!(event.action.as_str(), "oom" | "health_status: unhealthy")
}

/// Streams events from `since` to `until` (default: shutdown). Without both, only new events.
///
/// With `nodes=all`, a manager adds those of the other nodes. `routine=0` leaves out past steps of tasks' containers.
pub async fn events(api: Api, events: Uses<EventHistory>, params: Params) -> Result<Response, Refusal> {
    let filters = params.filters(&[FILTERS, OBJECTS].concat())?;
    let now = api.env.now();
    let moment = |key: &str| params.get(key).map(|text| parse_time(key, text, now)).transpose();
    let (since, until) = (moment("since")?, moment("until")?);
    let since_ns = since.map(Timestamp::as_nanos).or(until.map(|_| 0));
    let (newest, mut past) =
        events.past(since_ns, params.get("routine").is_none() || params.flag("routine")).await;
    let mut live = EventHistory::clone(&events).after(newest).boxed();
    if params.get("nodes") == Some("all") {
        let (nodes, end_ns) = (OtherNodes::new(api.clone()), until.unwrap_or(now).min(now).as_nanos());
        past.extend(since_ns.into_iter().flat_map(|since_ns| nodes.past(since_ns, end_ns)));
        live = stream::select(live, nodes.follow(now.as_nanos() + 1)).boxed();
    }
    let visibility = Visibility::new(&api);
    let wanted = move |event: &Event| {
        let at = Timestamp::from_nanos(event.time_nano);
        let is_in_time = since.is_none_or(|since| at >= since) && until.is_none_or(|until| at <= until);
        let is_asked = event.action == MISSING_EVENTS || (is_in_time && fits(&filters, event));
        std::future::ready(is_asked && visibility.shows(event))
    };
    let ended = api.shutdown.clone().cancelled_owned();
    let env = api.env.clone();
    let end = async move {
        match until {
            Some(until) => env.sleep_until(until).await,
            None => std::future::pending().await,
        }
    };
    let all = by_time(past).chain(live.take_until(Box::pin(end))).filter(wanted).take_until(Box::pin(ended));
    Ok(streamed("application/json", all.map(|event| json_line(&event))))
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
