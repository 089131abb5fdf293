//! Takes an operation from step to step.

use std::collections::BTreeSet;
use std::sync::Arc;

use skep_model::{
    Change, OperationKind, Task, TaskState, Timestamp, Volume, VolumeOperation, VolumeOrder, VolumeStep,
};

use super::members::tasks_using;
use super::tending::Tending;
use crate::enforcer::moved;
use crate::new_task::dismiss;
use crate::volumes::has;

impl Tending<'_> {
    /// Goes on with the current operation as far as the reports allow.
    pub(super) fn advance(&mut self) {
        let (Some(operation), Some(order)) = (self.group.active().cloned(), self.group.order.clone()) else {
            return;
        };
        if let Some(error) = self.obstacle(&operation, &order) {
            return self.give_up(&operation, &order, error);
        }
        let (home, report) = (self.group.node, &order.report);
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
        if let Some(own) = self.group.operation.as_mut().filter(|_| order.step == VolumeStep::Download) {
            own.data_at = report.data_at;
        }
        self.group.order = Some(next);
    }

    /// Why the operation cannot go on.
    fn obstacle(&self, operation: &VolumeOperation, order: &VolumeOrder) -> Option<String> {
        let (home, to) = (self.group.node, operation.to);
        let error = order.report.error_of(&to.to_string());
        if !error.is_empty() {
            return Some(error.to_owned());
        }
        let down = |node| Some(format!("node {} went down", self.hostname(node)));
        let is_placing = matches!(order.step, VolumeStep::Promote | VolumeStep::Install);
        if !self.is_there(to) {
            // That node may now have the only data there is, so wait for it while nothing else is possible.
            let has_no_other = to == home || (!self.is_there(home) && self.newest_copy().is_none());
            let is_left = self.view.node(to).is_some_and(|node| crate::volumes::binds(self.view, node));
            return if is_placing && has_no_other && is_left { None } else { down(to) };
        }
        let has_returned =
            self.home().is_some_and(|it| it.may_be_there() && it.status.since >= operation.started_at);
        match operation.kind {
            OperationKind::Move if !self.is_there(home) && !is_placing && !self.has_sent(order) => down(home),
            OperationKind::Move
                if operation.automatic && order.step == VolumeStep::Presend && !self.is_drained() =>
            {
                Some(format!("node {} is no longer drained", self.group.hostname))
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
        let (view, now) = (self.view, self.now);
        let names = match operation.kind {
            OperationKind::Restore if operation.to == self.group.node => self.placed(operation),
            _ => self.group.names(),
        };
        let mut users = tasks_using(view, self.group.node, &names);
        users.sort_by_key(|task| std::cmp::Reverse((task.meta.created_at, task.id)));
        let (mut slots, why) = (BTreeSet::new(), format!("its volume is part of a {}", operation.kind));
        for task in users.iter().filter(|task| task.is_wanted()) {
            let is_other = |other: &&Arc<Task>| !users.iter().any(|user| user.id == other.id);
            let has_successor = view.wanted_in_slot(task.service, task.slot).find(is_other).is_some();
            match view
                .service(task.service)
                .filter(|_| !has_successor && slots.insert((task.service, task.slot)))
            {
                Some(service) => self.changes.extend(moved(view, now, service, task, &why)),
                None => self.changes.extend(dismiss(task, TaskState::Shutdown, now, &why)),
            }
        }
        match self.home() {
            Some(home) if home.may_be_there() => users.is_empty(),
            // Without a lease there is nothing to wait for: the operator has said that the node is gone.
            Some(home) => {
                let is_leased = |task: &&Arc<Task>| view.task_spec(task).is_some_and(|spec| spec.is_leased());
                home.status.lease_expired || !users.iter().any(is_leased)
            }
            None => true,
        }
    }

    /// The volumes that the operation puts on its destination.
    fn placed(&self, operation: &VolumeOperation) -> Vec<String> {
        match operation.kind {
            OperationKind::Restore => operation.backups.iter().map(|place| place.volume.clone()).collect(),
            OperationKind::Move | OperationKind::Failover => self.group.names(),
        }
    }

    /// Makes the new data the one that counts.
    fn complete(&mut self, operation: &VolumeOperation) {
        let (from, placed) = (self.group.node, self.placed(operation));
        // A record of a volume that its node has not reported would count as outdated.
        let Some(to) = self.view.node(operation.to).filter(|to| placed.iter().all(|name| has(to, name)))
        else {
            return;
        };
        let hostname = &to.description.hostname;
        for record in placed.iter().flat_map(|name| self.view.volumes_named(name, Some(from))) {
            let (hostname, since) = (hostname.clone(), self.now);
            let next = Volume { node: to.id, hostname, since, left: None, ..Volume::clone(record) };
            self.changes.push(Change::Update(next.into()));
        }
        if to.id != from {
            self.leave_behind(from, placed.clone());
            self.group.volumes.retain(|volume| placed.contains(&volume.name));
        }
        self.group.copies.retain(|copy| copy.node != to.id);
        if operation.kind == OperationKind::Restore {
            // They hold what was to be replaced.
            self.group.copies.iter_mut().for_each(|copy| copy.taken_at = Timestamp::NEVER);
        }
        (self.group.node, self.group.hostname) = (to.id, hostname.clone());
        (self.group.copied_at, self.group.draining) = (Timestamp::NEVER, false);
        self.end_operation(String::new());
    }

    fn give_up(&mut self, operation: &VolumeOperation, order: &VolumeOrder, error: String) {
        if matches!(order.step, VolumeStep::Promote | VolumeStep::Install) && operation.to != self.group.node
        {
            // A node that did not answer may have used up its copy, and have volumes that must not be taken for the data.
            if order.report.error.is_empty() {
                self.leave_behind(operation.to, self.placed(operation));
                self.group.copies.retain(|copy| copy.node != operation.to);
            }
        }
        self.end_operation(error);
    }

    pub(super) fn end_operation(&mut self, error: String) {
        self.group.order = None;
        if let Some(operation) = &mut self.group.operation {
            (operation.ended_at, operation.error) = (self.now, error);
        }
    }
}
