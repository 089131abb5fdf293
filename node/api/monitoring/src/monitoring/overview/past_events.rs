//! Records the events of tasks and rollouts on each manager, since the store forgets them with the task history.

use std::collections::BTreeMap;

use futures::StreamExt;
use serde::{Deserialize, Serialize};
use skep_api_base::context::api::Api;
use skep_model::{Object, Role, Service, Task, Timestamp};
use skep_rest::EventOverview;
use skep_store::{Event as Change, View};

use super::store_events::{TaskFacts, rollout};
use crate::events::history::{EventHistory, Recorder};
use crate::events::visibility::Visibility;

/// Of an event that repeats, as in a crash loop, a client gets the first and so many last ones.
const REPEATS_MAX: usize = 100;

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct PastEvent {
    event: EventOverview,
    stack: Option<String>,
    /// The message without anything that a container wrote, if that makes a difference.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    quiet_message: Option<String>,
}

/// Records what a change to the store means for tasks and rollouts.
pub fn record_change(recorder: &mut Recorder, view: &View, change: &Change) {
    let Some(after) = change.after.as_ref().filter(|it| matches!(it, Object::Task(_) | Object::Service(_)))
    else {
        return;
    };
    let new = news(view, change.before.as_ref(), after);
    if new.is_empty() {
        return;
    }
    let quiet =
        news(view, change.before.as_ref(), &skep_manager::access::redacted(after.clone(), Role::View));
    let spec = match after {
        Object::Service(service) => Some(&service.spec),
        Object::Task(task) => view.task_spec(task),
        _ => None,
    };
    for (event, quiet) in new.into_iter().zip(quiet).rev() {
        let quiet_message = (quiet.message != event.message).then_some(quiet.message);
        let stack = spec.and_then(|spec| spec.stack()).map(str::to_owned);
        recorder
            .keep_overview(event.at.saturating_mul(1_000_000), &PastEvent { event, stack, quiet_message });
    }
}

/// What the caller may see of the events that were recorded in this swarm, newest first.
pub(super) fn read(
    api: &Api,
    history: &EventHistory,
    view: &View,
) -> impl Future<Output = Vec<EventOverview>> + use<> {
    let founded = view.cluster().map_or(0, |cluster| cluster.meta.created_at.as_nanos());
    let (mut recorded, visibility) = (history.overview::<PastEvent>(founded), Visibility::new(api));
    let reads_logs = api.confined().is_none_or(|call| call.caller.rights.role >= Role::Operate);
    async move {
        let mut repeats = BTreeMap::<_, Vec<_>>::new();
        while let Some(PastEvent { mut event, stack, quiet_message }) = recorded.next().await {
            let at = Timestamp::from_nanos(event.at.saturating_mul(1_000_000));
            if !visibility.shows_stack(stack.as_deref(), at) {
                continue;
            }
            event.message = quiet_message.filter(|_| !reads_logs).unwrap_or(event.message);
            let same = repeats.entry((event.name.clone(), event.message.clone())).or_default();
            same.push(event);
            if same.len() > REPEATS_MAX + 1 {
                same.remove(1);
            }
        }
        let mut events: Vec<_> = repeats.into_values().flatten().collect();
        events.sort_by_key(|event| std::cmp::Reverse(event.at));
        events
    }
}

/// Newest first.
fn news(view: &View, before: Option<&Object>, after: &Object) -> Vec<EventOverview> {
    match (before, after) {
        (Some(Object::Task(before)), Object::Task(task)) => task_news(view, before, task),
        (Some(Object::Service(before)), Object::Service(service)) => {
            let state =
                |service: &Service| service.update.as_ref().map(|update| (update.started_at, update.state));
            (state(before) != state(service)).then(|| rollout(service)).flatten().into_iter().collect()
        }
        _ => Vec::new(),
    }
}

fn task_news(view: &View, before: &Task, task: &Task) -> Vec<EventOverview> {
    if before.status.state == task.status.state {
        return Vec::new();
    }
    let facts = TaskFacts::of(view, task);
    let steps = facts.end_and_start().filter(|(state, _)| *state > before.status.state);
    steps.map(|(state, at)| facts.event(state, at)).collect()
}
