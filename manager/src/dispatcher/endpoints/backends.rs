//! The backends of all services, and when each of them changed.

use std::collections::{BTreeMap, BTreeSet};

use skep_model::{Backend, BackendChanges, NodeId, ServiceId, TaskId};

use super::versioned_map::VersionedMap;
use crate::dispatcher::affected::Pending;

/// Number of removed backends that are remembered for each service, beyond the number that it has.
const GONE_KEPT: usize = 64;

/// The backends of the services that any node is told about.
#[derive(Debug, Default)]
pub(super) struct Backends {
    /// Each backend, and whether other nodes can reach its node.
    services: BTreeMap<ServiceId, VersionedMap<TaskId, (Backend, bool)>>,
    /// The revision at which a backend of each service last changed.
    revisions: VersionedMap<ServiceId, u64>,
}

/// A node that is told about backends.
#[derive(Clone, Copy, Debug)]
pub(super) struct Receiver {
    pub(super) node: NodeId,
    /// Whether it has no tunnel to others.
    pub(super) alone: bool,
}

impl Receiver {
    fn reaches(self, (backend, reached): &(Backend, bool)) -> bool {
        backend.node == self.node || *reached && !self.alone
    }
}

impl Backends {
    /// Sets or removes the backend of a task. Returns the changes for the service's nodes.
    pub(super) fn set(
        &mut self,
        revision: u64,
        service: ServiceId,
        task: TaskId,
        backend: Option<(Backend, bool)>,
    ) -> Pending {
        let all = self.services.entry(service).or_insert_with(|| VersionedMap::keeping(GONE_KEPT));
        // A new backend can wait for a moment while another one takes the connections.
        let can_wait = all.get(task).is_none() && all.iter().any(|(_, one)| one.0.ready);
        if !all.set(revision, task, backend) {
            return Pending::default();
        }
        self.revisions.set(revision, service, Some(revision));
        Pending { backends: can_wait, urgent: !can_wait, ..Pending::default() }
    }

    /// Forgets a service.
    pub(super) fn remove(&mut self, revision: u64, service: ServiceId) {
        self.services.remove(&service);
        self.revisions.set(revision, service, None);
    }

    /// The tasks that are backends of a service.
    pub(super) fn tasks(&self, service: ServiceId) -> BTreeSet<TaskId> {
        self.services.get(&service).into_iter().flat_map(VersionedMap::keys).collect()
    }

    /// The services whose backends have changed after this revision.
    pub(super) fn since(&self, revision: u64) -> impl Iterator<Item = ServiceId> {
        self.revisions.since(revision).map(|(id, _)| id)
    }

    /// The backends of a service that a node can reach, sorted by slot.
    pub(super) fn all(&self, service: ServiceId, to: Receiver) -> Vec<Backend> {
        let all = self.services.get(&service).into_iter().flat_map(VersionedMap::iter);
        let mut all: Vec<_> = all.filter(|(_, one)| to.reaches(one)).map(|(_, one)| one.0.clone()).collect();
        Backend::sort(&mut all);
        all
    }

    /// How they have changed after this revision; none if that is too long ago.
    pub(super) fn changes(&self, service: ServiceId, to: Receiver, revision: u64) -> Option<BackendChanges> {
        let all = self.services.get(&service).filter(|all| all.remembers(revision))?;
        let mut changes = BackendChanges { service, changed: Vec::new(), gone: all.gone(revision).collect() };
        for (task, one) in all.since(revision) {
            match to.reaches(one) {
                true => changes.changed.push(one.0.clone()),
                false => changes.gone.push(task),
            }
        }
        Some(changes)
    }
}
