//! Takes an operation from step to step.

use std::collections::BTreeSet;
use std::sync::Arc;

use skep_model::{OperationKind, StopReason, Task, TaskState, VolumeOperation, VolumeOrder, VolumeStep};

use super::group_plan::GroupPlan;
use super::members::tasks_using;
use crate::orchestration::runs::is_job_under_way;
use crate::tasks::new_task::dismiss;
use crate::tasks::replacement::evict;

impl GroupPlan<'_> {
    /// Goes on with the current operation as far as the reports allow.
    pub(super) fn advance(&mut self) {
        let (Some(operation), Some(order)) = (self.group.active().cloned(), self.group.order.clone()) else {
            return;
        };
        if let Some(error) = self.obstacle(&operation, &order) {
            return self.give_up(&operation, &order, error);
        }
        let home = self.group.node;
        let report = &order.report;
        let next = match (order.step, operation.kind) {
            (VolumeStep::Stop, _) if !self.stop_tasks(&operation) => return,
            (VolumeStep::Stop, OperationKind::Move) => self.order(VolumeStep::Send, home),
            (VolumeStep::Stop, OperationKind::Failover) => self.order(VolumeStep::Promote, operation.to),
            (VolumeStep::Stop, OperationKind::Restore) => self.order(VolumeStep::Install, operation.to),
            _ if !report.done => return,
            (VolumeStep::Presend | VolumeStep::Download, _) => self.order(VolumeStep::Stop, home),
            (VolumeStep::Send, _) => self.order(VolumeStep::Promote, operation.to),
            _ => return self.complete(&operation),
        };
        if order.step == VolumeStep::Download
            && let Some(stored) = &mut self.group.operation
        {
            stored.data_at = report.data_at;
        }
        self.group.order = Some(next);
    }

    /// Why the operation cannot go on.
    fn obstacle(&self, operation: &VolumeOperation, order: &VolumeOrder) -> Option<String> {
        let home = self.group.node;
        let to = operation.to;
        let error = order.report.error_of(&to.to_string());
        if !error.is_empty() {
            return Some(error.to_owned());
        }
        let down = |node| Some(format!("node {} went down", self.hostname(node)));
        let is_placing = matches!(order.step, VolumeStep::Promote | VolumeStep::Install);
        if !self.is_there(to) {
            // That node may now have the only data there is, so wait for it while nothing else is possible.
            let has_no_other = to == home || (!self.is_there(home) && self.newest_copy().is_none());
            let is_left = self.view.node(to).is_some();
            return if is_placing && has_no_other && is_left { None } else { down(to) };
        }
        let has_returned =
            self.home().is_some_and(|home| home.may_be_up() && home.status.since >= operation.started_at);
        match operation.kind {
            OperationKind::Move if !self.is_there(home) && !is_placing && !self.has_sent(order) => down(home),
            OperationKind::Move
                if operation.automatic && order.step == VolumeStep::Presend && !self.is_drained() =>
            {
                Some(format!("node {} is no longer drained", self.group.hostname))
            }
            OperationKind::Move if matches!(order.step, VolumeStep::Presend | VolumeStep::Stop) => {
                let is_new = |name: &&String| {
                    self.group.volume(name).is_none() && self.home().is_some_and(|home| home.has_volume(name))
                };
                self.members
                    .used
                    .iter()
                    .find(is_new)
                    .map(|name| format!("its tasks now mount {name} too: try again"))
            }
            OperationKind::Failover if has_returned && !is_placing => {
                Some(format!("node {} came back, with all its data", self.group.hostname))
            }
            _ => None,
        }
    }

    fn has_sent(&self, order: &VolumeOrder) -> bool {
        order.step == VolumeStep::Send && order.report.done
    }

    /// Replaces the tasks that use the volumes; their successors wait. Returns whether none is left that could write.
    fn stop_tasks(&mut self, operation: &VolumeOperation) -> bool {
        let view = self.view;
        let now = self.now;
        if self.running_job().is_some() {
            return false;
        }
        let mut users = tasks_using(view, self.group.node, &self.stopped());
        users.sort_by_key(|task| std::cmp::Reverse((task.meta.created_at, task.id)));
        let mut slots = BTreeSet::new();
        let why = StopReason::VolumeOperation { operation: operation.kind.to_string() };
        // The planners of jobs decide what becomes of a run on a lost node.
        for task in users.iter().filter(|task| task.desired < TaskState::Complete) {
            let is_other =
                |other: &&Arc<Task>| other.is_assigned() && !users.iter().any(|user| user.id == other.id);
            let has_successor = view.wanted_in_slot(task.service, task.slot).find(is_other).is_some();
            match view.service(task.service) {
                Some(service) if !has_successor && slots.insert((task.service, task.slot)) => {
                    self.changes.extend(evict(view, now, service, task, &why))
                }
                _ => self.changes.extend(dismiss(task, TaskState::Shutdown, now, &why)),
            }
        }
        match self.home() {
            Some(home) if home.may_be_up() => users.is_empty(),
            // Without a lease there is nothing to wait for: the operator has said that the node is gone.
            Some(home) => {
                let is_leased = |task: &&Arc<Task>| view.task_spec(task).is_some_and(|spec| spec.is_leased());
                home.status.lease_expired || !users.iter().any(is_leased)
            }
            None => true,
        }
    }

    /// The task of a job or step that works on the volumes. To stop it would leave its work half done, or have it done twice.
    pub(super) fn running_job(&self) -> Option<&skep_model::Task> {
        let mut users =
            tasks_using(self.view, self.group.node, &self.stopped()).into_iter().map(|task| &**task);
        users.find(|task| is_job_under_way(self.view, task) && self.is_there(self.group.node))
    }

    /// The volumes whose tasks the current operation stops.
    fn stopped(&self) -> Vec<String> {
        if self.group.active().is_some_and(|operation| operation.to == self.group.node) {
            self.carried_volumes()
        } else {
            self.group.names()
        }
    }

    fn give_up(&mut self, operation: &VolumeOperation, order: &VolumeOrder, error: String) {
        if matches!(order.step, VolumeStep::Promote | VolumeStep::Install) && operation.to != self.group.node
        {
            // A node that did not answer may have used up its copy, and have volumes that must not be taken for the data.
            if order.report.error.is_empty() {
                self.leave_behind(operation.to, self.carried_volumes());
                self.group.copies.retain(|copy| copy.node != operation.to);
            }
        }
        self.note_damage(order);
        self.end_operation(error);
    }

    pub(super) fn end_operation(&mut self, error: String) {
        if let Some(failover) =
            self.group.active().filter(|operation| operation.kind == OperationKind::Failover)
            && !error.is_empty()
        {
            let holder = failover.to;
            super::holders::forget_absent_copy(self.view, &mut self.group, holder);
        }
        self.group.order = None;
        if let Some(operation) = &mut self.group.operation {
            operation.ended_at = self.now;
            operation.error = error;
        }
    }
}
