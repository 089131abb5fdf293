//! Marks tasks as orphaned if their node will not report on them any more.

use std::sync::Arc;

use skep_model::{
    Change, Kind, NodeId, NodeState, Object, Task, TaskError, TaskMessage, TaskState, TaskStatus, Timestamp,
    limits,
};
use skep_store::View;

use crate::rounds::reconciler::{Plan, Reconciler};

/// Marks unwanted tasks as `Orphaned` if their node was removed, or has been down for a day. Otherwise they
/// would count as running forever. Tasks that are still wanted are first replaced or dismissed by their
/// orchestrators.
#[derive(Clone, Copy, Debug, Default)]
pub struct Orphans;

impl Reconciler for Orphans {
    fn name(&self) -> &'static str {
        "orphaner"
    }

    fn watches(&self) -> &'static [Kind] {
        &[Kind::Node, Kind::Task]
    }

    fn plan(&self, view: &View, now: Timestamp) -> Plan {
        let mut plan = Plan::default();
        for id in view.emptied_nodes().filter(|id| view.active_on_node(*id) > 0) {
            let Some(why) = lost_because(view, id, now, &mut plan) else { continue };
            let left =
                |task: &&Arc<Task>| task.is_assigned() && !task.is_wanted() && !task.status.state.is_ended();
            for task in view.node_tasks(id).filter(left).take(plan.room()) {
                plan.group([orphaned(task, now, &why)]);
            }
        }
        plan
    }
}

/// The reason why the node will not report on its tasks any more; none if it still may.
fn lost_because(view: &View, id: NodeId, now: Timestamp, plan: &mut Plan) -> Option<TaskError> {
    let Some(node) = view.node(id) else { return Some(TaskError::NodeRemoved) };
    if node.status.state != NodeState::Down {
        return None;
    }
    let end = node.status.since.plus(limits::NODE_DOWN_FOR_GOOD);
    if now < end {
        plan.wake(end);
        return None;
    }
    Some(TaskError::NodeGone)
}

fn orphaned(task: &Arc<Task>, now: Timestamp, why: &TaskError) -> Change {
    let status = TaskStatus {
        state: TaskState::Orphaned,
        at: now,
        message: TaskMessage::Orphaned,
        error: Some(Box::new(why.clone())),
        container: task.status.container.clone(),
    };
    Change::Update(Object::Task(Arc::new(Task { status, ..Task::clone(task) })))
}
