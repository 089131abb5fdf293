//! Remembers what a client knows, and finds what has changed since.

use std::collections::{BTreeMap, BTreeSet};

use skep_api_base::views::routes::FailingRequests;
use skep_model::{NodeId, ServiceId, Timestamp};
use skep_rest::{NodeOverview, Overview, ServiceOverview};
use skep_store::View;

use super::rows::{self, Tasks};

/// What a client has been sent.
#[derive(Default)]
pub(super) struct Sent {
    version: u64,
    name: String,
    nodes: BTreeMap<NodeId, NodeOverview>,
    services: BTreeMap<ServiceId, (ServiceOverview, Tasks)>,
    pub(super) failing: FailingRequests,
}

impl Sent {
    /// What the client does not know yet. It counts as sent afterwards.
    pub(super) fn changes(&mut self, view: &View, leader: Option<NodeId>, now: Timestamp) -> Overview {
        let nodes = view.nodes().map(|node| (node.id, rows::node(node, leader))).collect();
        let mut changes = Overview::default();
        let name = rows::swarm_name(view);
        if name != self.name {
            (changes.name, self.name) = (name.clone(), name);
        }
        let mut services = self.changed_services(view);
        for (id, row) in difference(&self.nodes, &nodes) {
            // The state of a task depends on that of its node.
            services.extend(view.node_tasks(id).map(|task| task.service));
            changes.nodes.insert(id.to_string(), row);
        }
        services.into_iter().for_each(|id| self.refresh(view, id, now, &mut changes));
        (self.version, self.nodes) = (view.version(), nodes);
        changes
    }

    fn changed_services(&self, view: &View) -> BTreeSet<ServiceId> {
        let all = || view.services().map(|service| service.id).chain(self.services.keys().copied()).collect();
        let mut changed = view.services_changed_since(self.version).unwrap_or_else(all);
        // This state also ends with time alone.
        changed.extend(self.services.iter().filter(|(_, (row, _))| row.state == "failing").map(|(id, _)| id));
        changed.extend(self.failing.keys());
        changed
    }

    fn refresh(&mut self, view: &View, id: ServiceId, now: Timestamp, changes: &mut Overview) {
        let (old_row, old_tasks) = self.services.remove(&id).unzip();
        let service = view.service(id);
        let tasks = service.map(|service| rows::tasks(view, service)).unwrap_or_default();
        let row = service.map(|service| rows::service(view, service, &tasks, self.failing.get(&id), now));
        let old_tasks = old_tasks.unwrap_or_default();
        changes.tasks.extend(difference(&old_tasks, &tasks).map(|(id, task)| (id.to_string(), task)));
        if row != old_row {
            changes.services.insert(id.to_string(), row.clone());
        }
        self.services.extend(row.map(|row| (id, (row, tasks))));
    }
}

/// The entries that are new or changed, and none for those that are gone.
pub(super) fn difference<K: Ord + Clone, V: PartialEq + Clone>(
    old: &BTreeMap<K, V>,
    new: &BTreeMap<K, V>,
) -> impl Iterator<Item = (K, Option<V>)> {
    let gone = old.keys().filter(|key| !new.contains_key(key)).map(|key| (key.clone(), None));
    let changed = new.iter().filter(|(key, value)| old.get(key) != Some(value));
    gone.chain(changed.map(|(key, value)| (key.clone(), Some(value.clone()))))
}
