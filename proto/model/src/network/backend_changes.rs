//! Changes to the backends of services, so that one changed task does not send all others to every node again.

use std::collections::BTreeMap;

use crate::{Backend, EndpointService, EndpointTable, ServiceId, TaskId};

/// How the backends of a service differ from what a node was told earlier in its session.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct BackendChanges {
    /// The service. Nothing else of it has changed.
    pub service: ServiceId,
    /// New and changed backends.
    pub changed: Vec<Backend>,
    /// Tasks that are no backends any more. The node may not have known them.
    pub gone: Vec<TaskId>,
}

impl Backend {
    /// The middle part of a task's name.
    pub fn slot(&self) -> Option<&str> {
        self.name.rsplit('.').nth(1)
    }

    /// Sorts the backends of one service by slot, which is in their names. A task's successor then takes its
    /// place, and clients that are balanced by their address stay with the other tasks.
    pub fn sort(all: &mut [Self]) {
        all.sort_by(|one, other| (one.name.len(), &one.name).cmp(&(other.name.len(), &other.name)));
    }
}

/// The services that a node was told of in its session.
#[derive(Debug, Default)]
pub struct KnownServices(BTreeMap<ServiceId, EndpointService>);

impl KnownServices {
    /// Notes the next table, and adds to it each service of `changes` with all its backends.
    ///
    /// # Errors
    /// The id of a service in `changes` that the node was never told of.
    pub fn complete(
        &mut self,
        table: &mut EndpointTable,
        changes: Vec<BackendChanges>,
    ) -> Result<(), ServiceId> {
        if !table.partial {
            self.0.clear();
        }
        self.0.extend(table.services.iter().map(|service| (service.id, service.clone())));
        for id in &table.services_gone {
            self.0.remove(id);
        }
        for BackendChanges { service, changed, mut gone } in changes {
            let known = self.0.get_mut(&service).ok_or(service)?;
            gone.extend(changed.iter().map(|backend| backend.task));
            gone.sort_unstable();
            known.backends.retain(|backend| gone.binary_search(&backend.task).is_err());
            known.backends.extend(changed);
            Backend::sort(&mut known.backends);
            table.services.push(known.clone());
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::NodeId;

    #[test]
    fn a_successor_takes_the_place_of_its_task() {
        let backend = |(slot, task): (u32, u128)| {
            let (task, node) = (TaskId::new(task), NodeId::new(1));
            Backend {
                task,
                name: format!("web.{slot}.{task}").into(),
                node,
                addresses: [].into(),
                ready: true,
                standby: false,
            }
        };
        let service = ServiceId::new(1);
        let backends = [(1, 7), (2, 6), (10, 5)].map(backend).into();
        let web = EndpointService {
            id: service,
            name: "web".into(),
            vips: Vec::new(),
            published: Vec::new(),
            backends,
            by_source: true,
            prefer_local: false,
            slot_prefixes: Vec::new(),
        };
        let changes = vec![BackendChanges {
            service,
            changed: vec![backend((2, u128::MAX))],
            gone: vec![TaskId::new(6)],
        }];
        let (mut known, mut next) =
            (KnownServices::default(), EndpointTable { partial: true, ..EndpointTable::default() });
        assert_eq!(known.complete(&mut next, changes.clone()), Err(service));
        known
            .complete(&mut EndpointTable { services: vec![web], ..EndpointTable::default() }, Vec::new())
            .unwrap();
        known.complete(&mut next, changes).unwrap();
        assert_eq!(next.services[0].backends, [(1, 7), (2, u128::MAX), (10, 5)].map(backend));
    }
}
