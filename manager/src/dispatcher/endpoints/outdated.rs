//! What must be computed again after changes in the store.

use std::collections::{BTreeMap, BTreeSet};

use skep_model::{NetworkId, NodeId, Object, ServiceId, Task, TaskId};
use skep_store::{Event, View};

use super::compute::{self, attached_id};

/// The objects that must be computed again.
#[derive(Debug, Default)]
pub(super) struct DirtySet {
    /// Services and standalone containers, each with its changed tasks.
    pub(super) services: BTreeMap<ServiceId, BTreeSet<TaskId>>,
    /// Whether all tasks of these services count as changed.
    pub(super) all_tasks: bool,
    pub(super) networks: BTreeSet<NetworkId>,
    pub(super) nodes: BTreeSet<NodeId>,
    /// The nodes on which data was or is, if its records have changed.
    pub(super) data_nodes: BTreeSet<NodeId>,
    /// Whether the cluster's settings changed, which can turn on encryption for all networks.
    pub(super) cluster: bool,
}

impl DirtySet {
    /// Notes the object of an event.
    pub(super) fn note(&mut self, event: &Event) {
        let both = [&event.before, &event.after];
        let nodes = both.map(|object| match object {
            Some(Object::Node(node)) => {
                Some((node.as_peer(), node.may_be_up(), skep_plan::is_only_silent(node)))
            }
            _ => None,
        });
        for object in both.into_iter().flatten() {
            match object {
                Object::Task(task) => self.note_task(task),
                Object::Service(service) => self.note_service(service.id),
                Object::Attachment(own) => self.note_service(attached_id(own.id)),
                Object::Network(network) => drop(self.networks.insert(network.id)),
                Object::Node(node) if nodes[0] != nodes[1] => drop(self.nodes.insert(node.id)),
                Object::Volume(record) => drop(self.data_nodes.insert(record.node)),
                Object::VolumeGroup(group) => drop(self.data_nodes.insert(group.node)),
                Object::Cluster(_) => self.cluster = true,
                _ => {}
            }
        }
    }

    /// Adds what depends on the noted nodes and settings.
    pub(super) fn widen(&mut self, view: &View) {
        for node in self.nodes.clone() {
            view.node_tasks(node).for_each(|task| self.note_task(task));
            view.node_attachments(node).for_each(|own| self.note_service(attached_id(own.id)));
        }
        // A task is on standby only while its node has its data.
        for node in std::mem::take(&mut self.data_nodes) {
            if view.node(node).is_some_and(|node| skep_plan::is_only_silent(node)) {
                view.node_tasks(node).for_each(|task| self.note_task(task));
            }
        }
        if self.cluster {
            self.networks.extend(view.networks().map(|network| network.id));
        }
    }

    fn note_task(&mut self, task: &Task) {
        // Whether its predecessor is on standby depends on it.
        if let Some(predecessor) = task.restarts.as_ref().and_then(|history| history.replaces) {
            self.services.entry(task.service).or_default().insert(predecessor);
        }
        if compute::has_started(task) {
            self.services.entry(task.service).or_default().insert(task.id);
        }
    }

    fn note_service(&mut self, id: ServiceId) {
        self.services.entry(id).or_default();
    }
}
