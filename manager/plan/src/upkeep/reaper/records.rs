//! Keeps short records of deleted tasks.

use std::sync::Arc;

use skep_model::{Change, Meta, ObjectKey, Task, TaskRecord, TaskState, Timestamp, limits};
use skep_store::View;

use crate::rounds::reconciler::Plan;

/// Replaces these tasks with records and deletes the oldest records above the limit. There is no record of a
/// removed task that was never handed to a node: it did nothing and was not replaced.
pub(super) fn forget(view: &View, now: Timestamp, tasks: &[&Arc<Task>], plan: &mut Plan) {
    let mut room = limits::TASK_RECORDS_KEPT.saturating_sub(view.task_record_count());
    let mut oldest = if tasks.len() > room { oldest_first(view) } else { Vec::new() }.into_iter();
    // If more tasks are deleted at once than records are kept, the first records would be deleted again
    // immediately.
    let unseen = tasks.len().saturating_sub(limits::TASK_RECORDS_KEPT);
    for (index, task) in tasks.iter().enumerate().take(plan.room()) {
        let mut group = vec![Change::Remove { key: ObjectKey::Task(task.id), version: task.meta.version }];
        if index >= unseen && (task.is_assigned() || task.desired != TaskState::Remove) {
            group.push(Change::Create(record(view, now, task).into()));
            match room.checked_sub(1) {
                Some(left) => room = left,
                None => group.extend(oldest.next().map(|record| Change::Remove {
                    key: ObjectKey::TaskRecord(record.id),
                    version: record.meta.version,
                })),
            }
        }
        plan.group(group);
    }
}

fn oldest_first(view: &View) -> Vec<&Arc<TaskRecord>> {
    let mut records: Vec<&Arc<TaskRecord>> = view.task_records().collect();
    records.sort_unstable_by_key(|record| (record.meta.created_at, record.id));
    records
}

fn record(view: &View, now: Timestamp, task: &Task) -> TaskRecord {
    let spec = view.task_spec(task);
    let node = task.node.and_then(|id| view.node(id));
    TaskRecord {
        id: task.id,
        meta: Meta { created_at: now, updated_at: now, ..Meta::default() },
        made_at: task.meta.created_at,
        service: task.service,
        service_name: spec.map(|spec| spec.name.clone()).unwrap_or_default(),
        spec_version: task.spec_version,
        image: spec.map(|spec| spec.task.container.image.clone()).unwrap_or_default(),
        slot: task.slot,
        node: task.node,
        node_name: node.map(|node| node.description.hostname.clone()).unwrap_or_default(),
        desired: task.desired,
        status: task.status.clone(),
        timeline: task.timeline.clone(),
        dismissed: task.dismissed.clone(),
    }
}
