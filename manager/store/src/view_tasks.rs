//! Queries for tasks in a view, mainly for planners. The cost of each depends on the size of the result, not
//! on the number of tasks.

use std::cmp::Reverse;
use std::sync::Arc;

use skep_model::{Kind, NetworkId, NodeId, ServiceId, Task, TaskId, Timestamp};

use crate::reads::View;
use crate::task_counts::TaskCounts;
use crate::task_index::TaskIndexes;

impl View {
    fn task_index(&self) -> &TaskIndexes {
        &self.reading(&[Kind::Task]).indexes.tasks
    }

    /// A service's tasks sorted by slot, even if the service was removed.
    pub fn service_tasks(&self, service: ServiceId) -> impl Iterator<Item = &Arc<Task>> {
        let first = (service, 0, TaskId::new(0));
        let all = self.task_index().by_service.range(first..);
        all.take_while(move |entry| entry.0 == service).filter_map(|entry| self.task(entry.2))
    }

    /// The tasks in a slot of a service. All tasks of a global service are in slot 0.
    pub fn slot_tasks(&self, service: ServiceId, slot: u32) -> impl Iterator<Item = &Arc<Task>> {
        let all = self.task_index().by_service.range((service, slot, TaskId::new(0))..);
        let of_slot = all.take_while(move |entry| (entry.0, entry.1) == (service, slot));
        of_slot.filter_map(|entry| self.task(entry.2))
    }

    /// All services that have tasks, including removed services.
    pub fn services_with_tasks(&self) -> impl Iterator<Item = ServiceId> + '_ {
        self.task_index().counts.keys().copied()
    }

    /// A node's tasks.
    pub fn node_tasks(&self, node: NodeId) -> impl Iterator<Item = &Arc<Task>> {
        let all = self.task_index().by_node.range((node, TaskId::new(0))..);
        all.take_while(move |entry| entry.0 == node).filter_map(|entry| self.task(entry.1))
    }

    /// The networks of a node's tasks that have not ended.
    pub fn node_networks(&self, node: NodeId) -> impl Iterator<Item = NetworkId> + '_ {
        let all = self.task_index().node_networks.range((node, NetworkId::new(0))..);
        all.take_while(move |(key, _)| key.0 == node).map(|(key, _)| key.1)
    }

    /// The service and spec version of all tasks that wait for the scheduler. Tasks with the same service and
    /// version are alike.
    pub fn waiting_groups(&self) -> impl Iterator<Item = (ServiceId, u64)> + '_ {
        let mut last: Option<(ServiceId, u64)> = None;
        std::iter::from_fn(move || {
            let from = match last {
                Some((service, version)) => (service, version, u32::MAX, u32::MAX, TaskId::new(u128::MAX)),
                None => (ServiceId::new(0), 0, 0, 0, TaskId::new(0)),
            };
            let mut after = self.task_index().waiting.range(from..);
            last = after.next().map(|entry| (entry.0, entry.1));
            last
        })
        .fuse()
    }

    /// The reasons why tasks of a service and spec version wait, as marks ([`crate::waiting_mark`]). The
    /// first one is 0 if some tasks have not been examined yet.
    pub fn waiting_marks(&self, service: ServiceId, spec_version: u64) -> impl Iterator<Item = u32> + '_ {
        let mut from = Some(0);
        std::iter::from_fn(move || {
            let first = (service, spec_version, from?, 0, TaskId::new(0));
            let found = self.task_index().waiting.range(first..).next()?;
            let mark = ((found.0, found.1) == (service, spec_version)).then_some(found.2)?;
            from = mark.checked_add(1);
            Some(mark)
        })
    }

    /// The tasks of a service and spec version that wait for this reason, sorted by slot.
    pub fn waiting_for(
        &self,
        service: ServiceId,
        spec_version: u64,
        mark: u32,
    ) -> impl Iterator<Item = &Arc<Task>> {
        let first = (service, spec_version, mark, 0, TaskId::new(0));
        let all = self.task_index().waiting.range(first..);
        all.take_while(move |entry| (entry.0, entry.1, entry.2) == (service, spec_version, mark))
            .filter_map(|entry| self.task(entry.4))
    }

    /// The wanted tasks of a service, including ended ones, sorted by slot and then by node.
    pub fn wanted_tasks(&self, service: ServiceId) -> impl Iterator<Item = &Arc<Task>> {
        let all = self.task_index().wanted.range((service, 0, None, TaskId::new(0))..);
        all.take_while(move |entry| entry.0 == service).filter_map(|entry| self.task(entry.3))
    }

    /// The same, but only the slot, node and id of each task, which is cheaper.
    pub fn wanted_entries(
        &self,
        service: ServiceId,
    ) -> impl Iterator<Item = (u32, Option<NodeId>, TaskId)> + '_ {
        let all = self.task_index().wanted.range((service, 0, None, TaskId::new(0))..);
        all.take_while(move |entry| entry.0 == service).map(|entry| (entry.1, entry.2, entry.3))
    }

    /// The wanted tasks in one slot.
    pub fn wanted_in_slot(&self, service: ServiceId, slot: u32) -> impl Iterator<Item = &Arc<Task>> {
        let all = self.task_index().wanted.range((service, slot, None, TaskId::new(0))..);
        let there = all.take_while(move |entry| (entry.0, entry.1) == (service, slot));
        there.filter_map(|entry| self.task(entry.3))
    }

    /// The highest slot number of a service with a wanted task; 0 if there is none.
    pub fn last_wanted_slot(&self, service: ServiceId) -> u32 {
        let first = (service, 0, None, TaskId::new(0));
        let last = (service, u32::MAX, Some(NodeId::new(u128::MAX)), TaskId::new(u128::MAX));
        self.task_index().wanted.range(first..=last).next_back().map_or(0, |entry| entry.1)
    }

    /// The slot numbers of a service with a wanted task, in order, starting from `first`.
    pub fn wanted_slots(&self, service: ServiceId, first: u32) -> impl Iterator<Item = u32> + '_ {
        let all = self.task_index().wanted.range((service, first, None, TaskId::new(0))..);
        let mut last = None;
        let slots = all.take_while(move |entry| entry.0 == service).map(|entry| entry.1);
        slots.filter(move |&slot| last.replace(slot) != Some(slot))
    }

    /// The nodes and ids of a global service's wanted tasks, sorted by node.
    pub fn wanted_places(&self, service: ServiceId) -> impl Iterator<Item = (NodeId, TaskId)> + '_ {
        let all = self.task_index().wanted.range((service, 0, None, TaskId::new(0))..);
        let placed = all.take_while(move |entry| (entry.0, entry.1) == (service, 0));
        placed.filter_map(|entry| Some((entry.2?, entry.3)))
    }

    /// The wanted tasks on a node.
    pub fn node_wanted(&self, node: NodeId) -> impl Iterator<Item = &Arc<Task>> {
        let all = self.task_index().wanted_by_node.range((node, TaskId::new(0))..);
        all.take_while(move |entry| entry.0 == node).filter_map(|entry| self.task(entry.1))
    }

    /// The wanted tasks of a global service on a node.
    pub fn wanted_on_node(&self, service: ServiceId, node: NodeId) -> impl Iterator<Item = &Arc<Task>> {
        let all = self.task_index().wanted.range((service, 0, Some(node), TaskId::new(0))..);
        let there = all.take_while(move |entry| (entry.0, entry.1, entry.2) == (service, 0, Some(node)));
        there.filter_map(|entry| self.task(entry.3))
    }

    /// The spec versions of a service's wanted tasks, each with the number of tasks.
    pub fn wanted_versions(&self, service: ServiceId) -> impl Iterator<Item = (u64, u32)> + '_ {
        let all = self.task_index().wanted_versions.range((service, 0)..);
        all.take_while(move |(key, _)| key.0 == service).map(|(key, count)| (key.1, *count))
    }

    /// The oldest spec version that a task of the service has, wanted or not.
    pub fn oldest_version(&self, service: ServiceId) -> Option<u64> {
        let (key, _) = self.task_index().versions.range((service, 0)..).next()?;
        (key.0 == service).then_some(key.1)
    }

    /// Whether any task has this spec version, wanted or not.
    pub fn names_version(&self, service: ServiceId, spec_version: u64) -> bool {
        self.task_index().versions.contains_key(&(service, spec_version))
    }

    /// The services that have wanted tasks for the restart supervisor, each with their number. These are
    /// tasks that ended without completing, or that wait to be started.
    pub fn unsettled_services(&self) -> Vec<(ServiceId, usize)> {
        let mut services: Vec<(ServiceId, usize)> = Vec::new();
        for &(service, _) in &self.task_index().unsettled {
            match services.last_mut() {
                Some((last, count)) if *last == service => *count += 1,
                _ => services.push((service, 1)),
            }
        }
        services
    }

    /// These tasks of one service.
    pub fn service_unsettled(&self, service: ServiceId) -> impl Iterator<Item = &Arc<Task>> {
        let all = self.task_index().unsettled.range((service, TaskId::new(0))..);
        all.take_while(move |entry| entry.0 == service).filter_map(|entry| self.task(entry.1))
    }

    /// The wanted tasks that have not ended and share the network namespace of another task.
    pub fn tasks_sharing_network(&self) -> impl Iterator<Item = &Arc<Task>> {
        self.task_index().sharing_network.iter().filter_map(|entry| self.task(entry.1))
    }

    /// The failed and rejected tasks of a service that still exist, oldest failure first.
    pub fn failed_tasks(&self, service: ServiceId) -> impl Iterator<Item = &Arc<Task>> {
        self.failed_after(service, Timestamp::NEVER)
    }

    /// The same, but only failures after this time.
    pub fn failed_after(&self, service: ServiceId, after: Timestamp) -> impl Iterator<Item = &Arc<Task>> {
        let all = self.task_index().failed.range((service, after, TaskId::new(u128::MAX))..);
        all.take_while(move |entry| entry.0 == service).filter_map(|entry| self.task(entry.2))
    }

    /// The tasks of a service with desired state `Shutdown`.
    pub fn retired_tasks(&self, service: ServiceId) -> impl Iterator<Item = &Arc<Task>> {
        let all = self.task_index().retired.range((service, TaskId::new(0))..);
        all.take_while(move |entry| entry.0 == service).filter_map(|entry| self.task(entry.1))
    }

    /// Tasks that can be deleted: removed tasks that have ended, and tasks that were dismissed before they
    /// were handed to a node.
    pub fn doomed_tasks(&self) -> impl Iterator<Item = &Arc<Task>> {
        self.task_index().doomed.iter().filter_map(|entry| self.task(entry.1))
    }

    /// The slots with more ended tasks than `limit`, fullest first: the service, the slot number and, for a
    /// global service, the node.
    pub fn crowded_slots(&self, limit: u32) -> impl Iterator<Item = (ServiceId, u32, Option<NodeId>)> + '_ {
        let all = self.task_index().history_order.iter();
        all.take_while(move |(Reverse(count), _)| *count > limit).map(|(_, slot)| *slot)
    }

    /// Number of tasks that use a node: they were assigned to it and have not ended, wanted or not.
    pub fn active_on_node(&self, node: NodeId) -> u32 {
        self.task_index().node_active.get(&node).copied().unwrap_or(0)
    }

    /// The tasks that use a node's resources, from `Assigned` until they end: service, spec version and
    /// number of tasks.
    pub fn specs_on_node(&self, node: NodeId) -> impl Iterator<Item = (ServiceId, u64, u32)> + '_ {
        let all = self.task_index().on_node.range((node, ServiceId::new(0), 0)..);
        let there = all.take_while(move |(key, _)| key.0 == node);
        there.map(|(key, count)| (key.1, key.2, *count))
    }

    /// The nodes that a service's tasks use, each with the number of tasks.
    pub fn service_on_nodes(&self, service: ServiceId) -> impl Iterator<Item = (NodeId, u32)> + '_ {
        let all = self.task_index().service_on_node.range((service, NodeId::new(0))..);
        all.take_while(move |(key, _)| key.0 == service).map(|(key, count)| (key.1, *count))
    }

    /// The same for those of its tasks that are no longer wanted.
    pub fn stopping_on_nodes(&self, service: ServiceId) -> impl Iterator<Item = (NodeId, u32)> + '_ {
        let all = self.task_index().stopping_on_node.range((service, NodeId::new(0))..);
        all.take_while(move |(key, _)| key.0 == service).map(|(key, count)| (key.1, *count))
    }

    /// The numbered slots of a service that have more than one wanted task.
    pub fn overlapping_slots(&self, service: ServiceId) -> impl Iterator<Item = u32> + '_ {
        let all = self.task_index().overlapping.range((service, 1, None)..);
        all.take_while(move |(key, _)| key.0 == service).map(|(key, _)| key.1)
    }

    /// Numbers of a service's tasks in different states.
    pub fn task_counts(&self, service: ServiceId) -> TaskCounts {
        self.task_index().counts.get(&service).copied().unwrap_or_default()
    }
}
