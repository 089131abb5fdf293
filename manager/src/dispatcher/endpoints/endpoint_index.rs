//! Keeps all endpoints up to date with the store, and computes what each session has to be told.

use std::collections::BTreeSet;

use parking_lot::Mutex;
use skep_model::{
    AttachmentId, BackendChanges, EndpointNetwork, EndpointService, EndpointTable, Kind, NetworkId, NodeId,
    Peer, ServiceId, TaskId,
};
use skep_store::{Store, View, Watch};

use super::audience::Audience;
use super::backends::{Backends, Receiver};
use super::compute::{self, attached_id, networks_of};
use super::listeners::Listeners;
use super::outdated::DirtySet;
use super::sent_endpoints::SentEndpoints;
use super::versioned_map::VersionedMap;
use crate::dispatcher::affected::{AffectedNodes, Pending};

/// All endpoints of the swarm. A change in the store is processed once for all sessions and costs only as
/// much as it affects.
#[derive(Debug, Default)]
pub(in crate::dispatcher) struct EndpointIndex {
    pages: Mutex<Option<Pages>>,
}

#[derive(Debug)]
struct Pages {
    watch: Watch,
    view: View,
    /// Number of changes so far. Each session remembers up to which one it was told.
    revision: u64,
    /// The services without their backends.
    services: VersionedMap<ServiceId, EndpointService>,
    backends: Backends,
    /// The services whose connections go to starting tasks.
    starting: BTreeSet<ServiceId>,
    audiences: VersionedMap<ServiceId, Audience>,
    networks: VersionedMap<NetworkId, EndpointNetwork>,
    peers: VersionedMap<NodeId, Peer>,
    /// The nodes on each network.
    listeners: Listeners,
    /// The nodes that changes concern, since this was last asked.
    concerned: AffectedNodes,
}

/// What a node is told.
#[derive(Debug)]
pub(in crate::dispatcher) struct EndpointDelta {
    pub(in crate::dispatcher) table: EndpointTable,
    /// The services of which only backends have changed. They are not in the table.
    pub(in crate::dispatcher) backends: Vec<BackendChanges>,
}

impl EndpointIndex {
    /// What the node does not know yet, and the store version up to which it is then up to date. The returned
    /// table counts as told.
    pub(in crate::dispatcher) fn delta(
        &self,
        store: &Store,
        node: NodeId,
        delivered: &mut SentEndpoints,
    ) -> (Option<EndpointDelta>, u64) {
        let mut pages = self.pages.lock();
        let pages = pages.get_or_insert_with(|| Pages::new(store));
        pages.catch_up(store);
        (pages.delta(node, delivered), pages.watch.seen())
    }

    /// The nodes that all commits since the last call concern, and the version of the latest one.
    pub(in crate::dispatcher) fn concerned(&self, store: &Store) -> (AffectedNodes, u64) {
        let mut pages = self.pages.lock();
        let pages = pages.get_or_insert_with(|| Pages::new(store));
        pages.catch_up(store);
        (std::mem::take(&mut pages.concerned), pages.watch.seen())
    }
}

impl Pages {
    fn new(store: &Store) -> Self {
        let view = store.view();
        let mut pages = Self {
            watch: store.watch(view.version()),
            view,
            revision: 0,
            services: VersionedMap::default(),
            backends: Backends::default(),
            starting: BTreeSet::new(),
            audiences: VersionedMap::default(),
            networks: VersionedMap::default(),
            peers: VersionedMap::default(),
            listeners: Listeners::default(),
            concerned: AffectedNodes::default(),
        };
        pages.concerned.tell_everything();
        pages.look_at(&pages.all());
        pages
    }

    /// All objects that exist, or existed at the last update.
    fn all(&self) -> DirtySet {
        let view = &self.view;
        DirtySet {
            services: view
                .services()
                .map(|service| service.id)
                .chain(view.services_with_tasks())
                .chain(view.attachments().map(|attachment| attached_id(attachment.id)))
                .chain(self.audiences.keys())
                .map(|id| (id, BTreeSet::new()))
                .collect(),
            networks: view.networks().map(|network| network.id).chain(self.networks.keys()).collect(),
            nodes: view.nodes().map(|node| node.id).chain(self.peers.keys()).collect(),
            data_nodes: BTreeSet::new(),
            all_tasks: true,
            cluster: true,
        }
    }

    fn catch_up(&mut self, store: &Store) {
        let mut outdated = DirtySet::default();
        let lost = loop {
            match self.watch.ready() {
                Ok(Some(commit)) => commit.events.iter().for_each(|event| {
                    outdated.note(event);
                    self.concerned.note(event);
                }),
                Ok(None) => break false,
                Err(_behind) => break true,
            }
        };
        self.view = store.view();
        if lost {
            self.watch = store.watch(self.view.version());
            outdated = self.all();
            self.concerned.tell_everything();
        }
        self.concerned.note_holders(&self.view);
        outdated.widen(&self.view);
        self.look_at(&outdated);
    }

    fn look_at(&mut self, outdated: &DirtySet) {
        let (view, revision) = (&self.view, self.revision + 1);
        let mut changed = false;
        for id in &outdated.nodes {
            let peer = view.node(*id).and_then(|node| node.as_peer());
            if self.peers.set(revision, *id, peer) {
                changed = true;
                self.concerned.tell_of_tunnels();
            }
        }
        for id in &outdated.networks {
            if self.networks.set(revision, *id, compute::endpoint_network(view, *id)) {
                changed = true;
                self.listeners.on(*id).for_each(|node| self.concerned.tell(node));
            }
        }
        for (id, tasks) in &outdated.services {
            let before = self.audiences.get(*id).cloned();
            let urgent = self.look_at_service(*id);
            let all_tasks = self.affects_all_tasks(*id) || urgent || outdated.all_tasks;
            let mut delta = self.look_at_backends(*id, Some(tasks).filter(|_| !all_tasks));
            delta.urgent |= urgent;
            if !delta.is_empty() {
                changed = true;
                for audience in before.iter().filter(|_| urgent).chain(self.audiences.get(*id)) {
                    audience.tell(&delta, &self.listeners, &mut self.concerned);
                }
            }
        }
        if changed {
            self.revision = revision;
        }
    }

    /// Computes a service or standalone container again, without its backends. Returns whether it has changed.
    fn look_at_service(&mut self, id: ServiceId) -> bool {
        let (view, revision) = (&self.view, self.revision + 1);
        let (endpoint, audience) = match &compute::service(view, id) {
            Some(service) => {
                let audience = compute::audience(view, service);
                // Nobody asks for the tasks of a service without networks and ports.
                ((!audience.is_empty()).then(|| compute::endpoint(view, service)), Some(audience))
            }
            None => {
                let attached = view.attachment(AttachmentId::new(id.value()));
                let endpoint = attached.and_then(|own| Some(compute::attached(view, own)?.0));
                (endpoint, attached.map(|own| compute::attached_audience(own)))
            }
        };
        self.services.set(revision, id, endpoint) | self.audiences.set(revision, id, audience)
    }

    /// Whether what has happened since the last call may also change the backends of tasks that have stayed as they were.
    fn affects_all_tasks(&mut self, id: ServiceId) -> bool {
        let service = compute::service(&self.view, id);
        let service = service.as_ref();
        let has_switched = match service.is_some_and(|it| compute::leads_to_starting(&self.view, it)) {
            true => self.starting.insert(id),
            false => self.starting.remove(&id),
        };
        has_switched || service.is_some_and(|it| it.spec.static_addresses().next().is_some())
    }

    /// Computes the backends of these tasks again, or of all if none are given.
    fn look_at_backends(&mut self, id: ServiceId, tasks: Option<&BTreeSet<TaskId>>) -> Pending {
        let (view, revision, mut delta) = (&self.view, self.revision + 1, Pending::default());
        if self.services.get(id).is_none() {
            self.backends.remove(revision, id);
            return delta;
        }
        let backends: Vec<_> = match &compute::service(view, id) {
            Some(service) => {
                let all =
                    || view.service_tasks(id).map(|task| task.id).chain(self.backends.tasks(id)).collect();
                let backend = |task| {
                    compute::backend(view, service, view.task(task).filter(|task| task.service == id)?)
                };
                tasks.cloned().unwrap_or_else(all).into_iter().map(|task| (task, backend(task))).collect()
            }
            None => {
                let own = view
                    .attachment(AttachmentId::new(id.value()))
                    .and_then(|own| compute::attached(view, own));
                own.map(|(_, backend)| (backend.task, Some(backend))).into_iter().collect()
            }
        };
        for (task, backend) in backends {
            let reached = backend.as_ref().map(|backend| self.peers.get(backend.node).is_some());
            delta.add(&self.backends.set(revision, id, task, backend.zip(reached)));
        }
        delta
    }

    /// The node itself as a tunnel endpoint. None if there are no other nodes, or if others cannot reach this
    /// one.
    fn own(&self, node: NodeId) -> Option<Peer> {
        self.peers.get(node).copied().filter(|_| self.peers.len() > 1)
    }

    fn delta(&mut self, node: NodeId, delivered: &mut SentEndpoints) -> Option<EndpointDelta> {
        let own = self.own(node);
        let changed_at = self.view.node_changed_at(node).max(self.view.changed_at(Kind::Network));
        let unchanged = delivered.revision.is_some() && changed_at <= delivered.looked;
        let networks = if unchanged { delivered.networks.clone() } else { networks_of(&self.view, node) };
        delivered.looked = self.view.version();
        self.listeners.set(node, &networks);
        let tunnel_port = compute::tunnel_port(&self.view);
        let since = delivered.revision.filter(|revision| {
            let remembered = self.services.remembers(*revision)
                && self.audiences.remembers(*revision)
                && self.networks.remembers(*revision)
                && self.peers.remembers(*revision);
            remembered && own.is_some() == delivered.own.is_some()
        });
        let same =
            delivered.networks == networks && delivered.own == own && delivered.tunnel_port == tunnel_port;
        if since == Some(self.revision) && same {
            return None;
        }
        let version = self.watch.seen();
        let mut table = EndpointTable { version, own, tunnel_port, ..EndpointTable::default() };
        let (to, mut backends) = (Receiver { node, alone: own.is_none() }, Vec::new());
        match since {
            None => self.whole(to, &networks, &mut table),
            Some(revision) => {
                self.difference(to, revision, (&delivered.networks, &networks), &mut table);
                backends = self.backend_changes(to, revision, &networks, &mut table);
            }
        }
        let delta = since.is_none() || !same || says_anything(&table) || !backends.is_empty();
        delivered.revision = Some(self.revision);
        (delivered.networks, delivered.own, delivered.tunnel_port) = (networks, own, tunnel_port);
        if !delta {
            return None;
        }
        if table.mentions_services() || !backends.is_empty() {
            delivered.sent = version;
        }
        Some(EndpointDelta { table, backends })
    }

    /// A service with the backends that a node can reach.
    fn service(&self, id: ServiceId, to: Receiver) -> Option<EndpointService> {
        Some(EndpointService { backends: self.backends.all(id, to), ..self.services.get(id)?.clone() })
    }

    /// The changed backends of the services that are not in the table. If the node is too far behind for such changes, the
    /// service is added to the table instead.
    fn backend_changes(
        &self,
        to: Receiver,
        revision: u64,
        networks: &BTreeSet<NetworkId>,
        table: &mut EndpointTable,
    ) -> Vec<BackendChanges> {
        let whole: BTreeSet<ServiceId> = table.services.iter().map(|service| service.id).collect();
        let mut all = Vec::new();
        for id in
            self.backends.since(revision).filter(|id| self.is_sent(*id, networks) && !whole.contains(id))
        {
            match self.backends.changes(id, to, revision) {
                Some(changes) => all.push(changes),
                None => table.services.extend(self.service(id, to)),
            }
        }
        all
    }

    fn whole(&self, to: Receiver, networks: &BTreeSet<NetworkId>, table: &mut EndpointTable) {
        let Receiver { node, alone } = to;
        let known = self.services.iter().filter(|(id, _)| self.is_sent(*id, networks));
        table.services = known.filter_map(|(id, _)| self.service(id, to)).collect();
        table.networks = networks.iter().filter_map(|id| self.networks.get(*id)).cloned().collect();
        if !alone {
            table.peers = self.peers.iter().filter(|(id, _)| *id != node).map(|(_, peer)| *peer).collect();
        }
    }

    fn difference(
        &self,
        to: Receiver,
        revision: u64,
        (before, now): (&BTreeSet<NetworkId>, &BTreeSet<NetworkId>),
        table: &mut EndpointTable,
    ) {
        table.partial = true;
        let Receiver { node, alone } = to;
        let audience_changed: BTreeSet<_> = self.audiences.since(revision).map(|(id, _)| id).collect();
        let mut services: BTreeSet<ServiceId> = self.services.since(revision).map(|(id, _)| id).collect();
        services.extend(&audience_changed);
        if before != now {
            services.extend(
                self.audiences.keys().filter(|id| self.is_sent(*id, before) != self.is_sent(*id, now)),
            );
        }
        let (delivered, not_sent): (Vec<_>, Vec<_>) =
            services.into_iter().partition(|id| self.is_sent(*id, now));
        table.services = delivered.into_iter().filter_map(|id| self.service(id, to)).collect();
        let left = |id: &ServiceId| audience_changed.contains(id) || self.is_sent(*id, before);
        table.services_gone = not_sent.into_iter().filter(left).chain(self.services.gone(revision)).collect();

        let changed = self.networks.since(revision).map(|(id, _)| id).filter(|id| now.contains(id));
        let added = now.difference(before).copied();
        let networks: BTreeSet<NetworkId> = changed.chain(added).collect();
        table.networks = networks.iter().filter_map(|id| self.networks.get(*id)).cloned().collect();
        let removed = self.networks.gone(revision).filter(|id| before.contains(id));
        table.networks_gone = before.difference(now).copied().chain(removed).collect();
        if !alone {
            let others = self.peers.since(revision).filter(|(id, _)| *id != node);
            table.peers = others.map(|(_, peer)| *peer).collect();
            table.peers_gone = self.peers.gone(revision).filter(|id| *id != node).collect();
        }
    }

    fn is_sent(&self, service: ServiceId, networks: &BTreeSet<NetworkId>) -> bool {
        self.audiences.get(service).is_some_and(|audience| audience.includes(networks))
    }
}

fn says_anything(table: &EndpointTable) -> bool {
    !(table.services.is_empty()
        && table.services_gone.is_empty()
        && table.networks.is_empty()
        && table.networks_gone.is_empty()
        && table.peers.is_empty()
        && table.peers_gone.is_empty())
}
