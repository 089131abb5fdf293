//! Remembers which nodes and services were changed last, so that planners can skip the others.

use std::collections::BTreeSet;
use std::sync::Arc;

use imbl::{OrdMap, OrdSet};
use skep_model::{Kind, NodeId, Object, Service, ServiceId};

use crate::index::rekey;
use crate::reads::View;
use crate::visits::visit;

/// Maximum number of nodes, and of services, that are remembered. Removed ones would pile up otherwise.
const KEPT_MAX: usize = 4096;

/// The nodes and services that were changed last.
#[derive(Clone, Debug, Default)]
pub(crate) struct Recent {
    nodes: ByChange<NodeId>,
    services: ByChange<ServiceId>,
}

/// Ids in the order of their last change.
#[derive(Clone, Debug)]
struct ByChange<K: Ord> {
    versions: OrdMap<K, u64>,
    order: OrdSet<(u64, K)>,
    /// Changes up to this version may be missing.
    forgotten: u64,
}

impl View {
    /// The nodes that were added, changed or removed after this version, and those on which a task of a global
    /// service was. None if the store does not remember that far back, and for version 0.
    pub fn nodes_changed_since(&self, version: u64) -> Option<BTreeSet<NodeId>> {
        let tables = self.reading(&[Kind::Node, Kind::Task]);
        tables.recent.nodes.since(version, tables.restored)
    }

    /// The same for services. A change of a task or of a spec version counts as one of its service.
    pub fn services_changed_since(&self, version: u64) -> Option<BTreeSet<ServiceId>> {
        let tables = self.reading(&[Kind::Service, Kind::ServiceRelease, Kind::Task]);
        tables.recent.services.since(version, tables.restored)
    }

    /// Those of these services that exist, by id; all services if the store does not remember.
    pub fn services_since(&self, version: u64) -> Vec<&Arc<Service>> {
        match self.services_changed_since(version) {
            Some(ids) => ids.into_iter().filter_map(|id| self.service(id)).collect(),
            None => self.services().collect(),
        }
    }
}

impl Recent {
    /// Records that an object was added, changed or removed at this version.
    pub(crate) fn note(&mut self, object: &Object, version: u64) {
        match object {
            Object::Node(node) => self.nodes.note(node.id, version),
            Object::Service(service) => self.services.note(service.id, version),
            Object::ServiceRelease(revision) => self.services.note(revision.service, version),
            Object::StackRevision(record) => {
                record.services.iter().for_each(|it| self.services.note(it.id, version))
            }
            Object::Task(task) => {
                self.services.note(task.service, version);
                if let Some(node) = task.node.filter(|_| task.slot == 0) {
                    self.nodes.note(node, version);
                }
            }
            _ => {}
        }
    }
}

impl<K: Ord> Default for ByChange<K> {
    fn default() -> Self {
        Self { versions: OrdMap::new(), order: OrdSet::new(), forgotten: 0 }
    }
}

impl<K: Ord + Copy> ByChange<K> {
    fn note(&mut self, id: K, version: u64) {
        let before = self.versions.insert(id, version);
        rekey(&mut self.order, before.map(|before| (before, id)), Some((version, id)));
        if self.order.len() > KEPT_MAX
            && let Some((at, oldest)) = self.order.remove_min()
        {
            self.versions.remove(&oldest);
            self.forgotten = at;
        }
    }

    fn since(&self, version: u64, restored: u64) -> Option<BTreeSet<K>> {
        let later = self.order.iter().rev().take_while(|entry| entry.0 > version);
        (version >= restored.max(self.forgotten).max(1)).then(|| later.map(|entry| visit(entry.1)).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_knows_the_last_changes_and_says_when_it_does_not() {
        let (mut changes, last) = (ByChange::default(), KEPT_MAX as u64 + 2);
        (1..=last).for_each(|version| changes.note(version, version));
        changes.note(7, last + 1);
        assert_eq!(changes.since(last - 1, 0), Some(BTreeSet::from([7, last])));
        assert_eq!(changes.since(2, 0).map(|all| all.len()), Some(KEPT_MAX));
        assert_eq!((changes.since(1, 0), changes.since(8, 9)), (None, None));
    }
}
