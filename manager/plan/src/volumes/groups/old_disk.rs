//! Keeps the tasks that a node already has from starting on a disk that was rolled back.
//!
//! The scheduler gives no new task a volume that is behind its copy. But an old disk also lacks the record of the tasks that the node
//! has run since, so the node would take those for new ones, and start them.

use skep_model::{Change, Node, StopReason, TaskId, Timestamp};
use skep_store::{Scratch, View};

use super::holders::behind_copy;
use super::members::tasks_using;
use crate::tasks::replacement::evict;

/// Adds to the `arrival` of a node the replacement of the tasks whose volumes turn out to be behind their copies. It is one write, so
/// that the node never hears of them as wanted. `known` is the node as it was, and `running` has the tasks that it says it still runs.
pub fn without_tasks_on_old_disk(
    view: &View,
    known: &Node,
    arrival: Vec<Change>,
    running: &[TaskId],
    now: Timestamp,
) -> Vec<Change> {
    if !view.volume_groups().any(|group| group.node == known.id) {
        return arrival;
    }
    let mut scratch = Scratch::new(view.clone());
    scratch.apply(arrival.clone());
    let after = scratch.view();
    let mut outdated = Vec::new();
    for group in after.volume_groups().filter(|group| group.node == known.id) {
        // A task that has gone on with such a volume must outlast a restart of its daemon.
        if behind_copy(&after, group).is_some()
            && behind_copy(&with_former_disk(&after, known), group).is_none()
        {
            outdated.extend(group.names());
        }
    }
    if outdated.is_empty() {
        return arrival;
    }
    for task in tasks_using(&after, known.id, &outdated) {
        if task.is_wanted()
            && !running.contains(&task.id)
            && let Some(service) = after.service(task.service)
        {
            scratch.apply(evict(&after, now, service, task, &StopReason::VolumeBehindCopy));
        }
    }
    scratch.into_transaction().changes
}

/// The view as it would be if the node had come back with what it last reported.
fn with_former_disk(view: &View, known: &Node) -> View {
    let mut scratch = Scratch::new(view.clone());
    if let Some(node) = view.node(known.id) {
        scratch.apply([Change::Update(
            Node { description: known.description.clone(), ..Node::clone(node) }.into(),
        )]);
    }
    scratch.view()
}
