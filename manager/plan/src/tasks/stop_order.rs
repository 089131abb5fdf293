//! The order in which services stop if they are stopped or removed together: a worker keeps its database until it has finished.
//!
//! Nothing is stored. The tasks of a service that has to wait just stay wanted, so a new leader goes on where the last one was.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use skep_model::{ServiceId, ServiceSpec, Task, TaskState, Timestamp, limits};
use skep_store::View;

use super::slots::may_be_running;
use crate::rounds::reconciler::Plan;

/// How much longer than its requests and its grace period a task may take to end, before nothing waits for it any more.
const PATIENCE: Duration = Duration::from_secs(30);

/// The services among these that have to go on, because others among them are still finishing. All are stopping, or have no tasks
/// at work: a service may depend on its database only through a migration.
pub(crate) fn still_needed<'v>(
    view: &View,
    now: Timestamp,
    stopping: impl Iterator<Item = (ServiceId, &'v ServiceSpec)>,
    plan: &mut Plan,
) -> BTreeSet<ServiceId> {
    // The steps and one-off commands of a service have its name.
    let mut by_name = BTreeMap::<&String, Vec<_>>::new();
    for (id, spec) in stopping {
        by_name.entry(&spec.name).or_default().push((id, spec));
    }
    let dependencies = |spec: &'v ServiceSpec| {
        let (mut found, mut open) = (BTreeSet::new(), vec![spec]);
        while let Some(next) = open.pop() {
            let direct = next.depends_on.iter().filter_map(|entry| by_name.get(&entry.service)).flatten();
            open.extend(direct.filter(|(id, _)| found.insert(*id)).map(|(_, spec)| *spec));
        }
        found
    };
    let dependants = by_name.values().flatten().filter(|(_, spec)| !spec.depends_on.is_empty());
    let finishing: BTreeMap<ServiceId, BTreeSet<ServiceId>> = dependants
        .filter(|(id, _)| view.service_tasks(*id).any(|task| is_finishing(view, now, task, plan)))
        .map(|(id, spec)| (*id, dependencies(spec)))
        .collect();
    let mut needed = BTreeSet::new();
    for (dependant, all) in &finishing {
        // Those that depend on each other stop together.
        let is_mutual = |id: &ServiceId| finishing.get(id).is_some_and(|its| its.contains(dependant));
        needed.extend(all.iter().filter(|id| !is_mutual(id)));
    }
    needed
}

/// The spec that a removed service had. It may be newer than that of its tasks, and is kept as long as they are.
pub fn last_spec(view: &View, removed: ServiceId) -> Option<&Arc<ServiceSpec>> {
    view.service_releases(removed).last().map(|release| &release.spec)
}

pub(crate) fn is_at_work(view: &View, task: &Task) -> bool {
    task.status.state >= TaskState::Starting && may_be_running(view, task)
}

fn is_finishing(view: &View, now: Timestamp, task: &Task, plan: &mut Plan) -> bool {
    let grace = view.task_spec(task).and_then(|spec| spec.task.container.stop_grace);
    let limit = grace.unwrap_or(limits::REQUEST_DRAIN_DEFAULT)
        + grace.unwrap_or(limits::STOP_GRACE_DEFAULT)
        + PATIENCE;
    let since = task.dismissed.as_ref().map_or(now, |dismissal| dismissal.at);
    is_at_work(view, task) && !plan.has_passed(since, limit, now)
}
