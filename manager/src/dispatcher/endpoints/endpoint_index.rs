//! Keeps all endpoints up to date with the store, and computes what each session has to be told.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

use skep_model::{
    AttachmentId, EndpointNetwork, EndpointTable, Kind, NetworkId, NodeId, Object, Peer, ServiceId, Task,
    TaskState,
};
use skep_store::{Event, Store, View, Watch};

use super::compute::{self, attached_id, networks_of};
use super::entry::{Audience, Entry};
use super::listeners::Listeners;
use super::sent_endpoints::SentEndpoints;
use super::versioned_map::VersionedMap;
use crate::dispatcher::concerned::Concerned;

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
    services: VersionedMap<ServiceId, Entry>,
    audiences: VersionedMap<ServiceId, Audience>,
    networks: VersionedMap<NetworkId, EndpointNetwork>,
    peers: VersionedMap<NodeId, Peer>,
    /// The nodes on each network.
    listeners: Listeners,
    /// The nodes that changes concern, since this was last asked.
    concerned: Concerned,
}

/// The objects that must be computed again after changes in the store.
#[derive(Debug, Default)]
struct Outdated {
    services: BTreeSet<ServiceId>,
    networks: BTreeSet<NetworkId>,
    nodes: BTreeSet<NodeId>,
    /// Whether the cluster's settings changed, which can turn on encryption for all networks.
    cluster: bool,
}

impl EndpointIndex {
    /// What the node does not know yet, and the store version up to which it is then up to date. The returned
    /// table counts as told.
    pub(in crate::dispatcher) fn news(
        &self,
        store: &Store,
        node: NodeId,
        told: &mut SentEndpoints,
    ) -> (Option<EndpointTable>, u64) {
        let mut pages = self.pages.lock().unwrap_or_else(PoisonError::into_inner);
        let pages = pages.get_or_insert_with(|| Pages::new(store));
        pages.catch_up(store);
        (pages.news(node, told), pages.watch.seen())
    }

    /// The nodes that all commits since the last call concern, and the version of the latest one.
    pub(in crate::dispatcher) fn concerned(&self, store: &Store) -> (Concerned, u64) {
        let mut pages = self.pages.lock().unwrap_or_else(PoisonError::into_inner);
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
            audiences: VersionedMap::default(),
            networks: VersionedMap::default(),
            peers: VersionedMap::default(),
            listeners: Listeners::default(),
            concerned: Concerned::default(),
        };
        pages.concerned.tell_everything();
        pages.look_at(&pages.all());
        pages
    }

    /// All objects that exist, or existed at the last update.
    fn all(&self) -> Outdated {
        let view = &self.view;
        Outdated {
            services: view
                .services()
                .map(|service| service.id)
                .chain(view.attachments().map(|attachment| attached_id(attachment.id)))
                .chain(self.services.keys())
                .collect(),
            networks: view.networks().map(|network| network.id).chain(self.networks.keys()).collect(),
            nodes: view.nodes().map(|node| node.id).chain(self.peers.keys()).collect(),
            cluster: true,
        }
    }

    fn catch_up(&mut self, store: &Store) {
        let mut outdated = Outdated::default();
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
        // A change of a node also affects the services of its tasks.
        for node in &outdated.nodes {
            outdated.services.extend(self.view.node_tasks(*node).map(|task| task.service));
            outdated.services.extend(self.view.node_attachments(*node).map(|own| attached_id(own.id)));
        }
        if outdated.cluster {
            outdated.networks.extend(self.view.networks().map(|network| network.id));
        }
        self.look_at(&outdated);
    }

    fn look_at(&mut self, outdated: &Outdated) {
        let (view, revision) = (&self.view, self.revision + 1);
        let mut changed = false;
        for id in &outdated.nodes {
            let peer = view.node(*id).and_then(|node| compute::peer(node));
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
        let reached = |node| self.peers.get(node).is_some();
        for id in &outdated.services {
            let (entry, audience) = match view.service(*id) {
                Some(service) => {
                    let audience = compute::audience(service);
                    // Nobody asks for the tasks of a service without networks and ports.
                    let entry = (!audience.is_empty()).then(|| compute::entry(view, service, reached));
                    (entry, Some(audience))
                }
                None => {
                    let attached = view.attachment(AttachmentId::new(id.value()));
                    let entry = attached.and_then(|own| compute::attached_entry(view, own, reached));
                    (entry, attached.map(|own| compute::attached_audience(own)))
                }
            };
            let audiences = [self.audiences.get(*id).cloned(), audience.clone()];
            if self.services.set(revision, *id, entry) | self.audiences.set(revision, *id, audience) {
                changed = true;
                for audience in audiences.iter().flatten() {
                    audience.tell(&self.listeners, &mut self.concerned);
                }
            }
        }
        if changed {
            self.revision = revision;
        }
    }

    /// The node itself as a tunnel endpoint. None if there are no other nodes, or if others cannot reach this
    /// one.
    fn own(&self, node: NodeId) -> Option<Peer> {
        self.peers.get(node).copied().filter(|_| self.peers.len() > 1)
    }

    fn news(&mut self, node: NodeId, told: &mut SentEndpoints) -> Option<EndpointTable> {
        let own = self.own(node);
        let changed_at = self.view.node_changed_at(node).max(self.view.changed_at(Kind::Network));
        let unchanged = told.revision.is_some() && changed_at <= told.looked;
        let networks = if unchanged { told.networks.clone() } else { networks_of(&self.view, node) };
        told.looked = self.view.version();
        self.listeners.set(node, &networks);
        let tunnel_port = compute::tunnel_port(&self.view);
        let since = told.revision.filter(|revision| {
            let remembered = self.services.remembers(*revision)
                && self.audiences.remembers(*revision)
                && self.networks.remembers(*revision)
                && self.peers.remembers(*revision);
            remembered && own.is_some() == told.own.is_some()
        });
        let same = told.networks == networks && told.own == own && told.tunnel_port == tunnel_port;
        if since == Some(self.revision) && same {
            return None;
        }
        let version = self.watch.seen();
        let mut table = EndpointTable { version, own, tunnel_port, ..EndpointTable::default() };
        match since {
            None => self.whole(node, &networks, &mut table),
            Some(revision) => self.difference(node, revision, (&told.networks, &networks), &mut table),
        }
        let news = since.is_none() || !same || says_anything(&table);
        told.revision = Some(self.revision);
        (told.networks, told.own, told.tunnel_port) = (networks, own, tunnel_port);
        if !news {
            return None;
        }
        if table.says_services() {
            told.sent = version;
        }
        Some(table)
    }

    fn whole(&self, node: NodeId, networks: &BTreeSet<NetworkId>, table: &mut EndpointTable) {
        let alone = table.own.is_none();
        let known = self.services.iter().filter(|(id, _)| self.is_told(*id, networks));
        table.services = known.map(|(_, entry)| entry.seen_by(node, alone)).collect();
        table.networks = networks.iter().filter_map(|id| self.networks.get(*id)).cloned().collect();
        if !alone {
            table.peers = self.peers.iter().filter(|(id, _)| *id != node).map(|(_, peer)| *peer).collect();
        }
    }

    fn difference(
        &self,
        node: NodeId,
        revision: u64,
        (before, now): (&BTreeSet<NetworkId>, &BTreeSet<NetworkId>),
        table: &mut EndpointTable,
    ) {
        table.partial = true;
        let alone = table.own.is_none();
        let audience_changed: BTreeSet<_> = self.audiences.since(revision).map(|(id, _)| id).collect();
        let mut services: BTreeSet<ServiceId> = self.services.since(revision).map(|(id, _)| id).collect();
        services.extend(&audience_changed);
        if before != now {
            services.extend(
                self.audiences.keys().filter(|id| self.is_told(*id, before) != self.is_told(*id, now)),
            );
        }
        let (told, not_told): (Vec<_>, Vec<_>) = services.into_iter().partition(|id| self.is_told(*id, now));
        let entries = told.iter().filter_map(|id| self.services.get(*id));
        table.services = entries.map(|entry| entry.seen_by(node, alone)).collect();
        let left = |id: &ServiceId| audience_changed.contains(id) || self.is_told(*id, before);
        table.services_gone = not_told.into_iter().filter(left).chain(self.services.gone(revision)).collect();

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

    fn is_told(&self, service: ServiceId, networks: &BTreeSet<NetworkId>) -> bool {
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

impl Outdated {
    fn note(&mut self, event: &Event) {
        let is_backend = |object: &Option<Object>| matches!(object, Some(Object::Task(it)) if is_reached(it));
        match (&event.before, &event.after) {
            // This also skips the creation and removal of tasks that do not run. A large service can have
            // many of them.
            (Some(Object::Task(_)), _) | (None, Some(Object::Task(_)))
                if !is_backend(&event.before) && !is_backend(&event.after) => {}
            (Some(Object::Task(task)), _) | (None, Some(Object::Task(task))) => {
                self.services.insert(task.service);
            }
            (Some(Object::Service(service)), _) | (None, Some(Object::Service(service))) => {
                self.services.insert(service.id);
            }
            (Some(Object::Attachment(own)), _) | (None, Some(Object::Attachment(own))) => {
                self.services.insert(attached_id(own.id));
            }
            (Some(Object::Network(network)), _) | (None, Some(Object::Network(network))) => {
                self.networks.insert(network.id);
            }
            (Some(Object::Node(node)), _) | (None, Some(Object::Node(node))) => {
                let seen = [&event.before, &event.after].map(|object| match object {
                    Some(Object::Node(node)) => Some((compute::peer(node), node.may_be_there())),
                    _ => None,
                });
                if seen[0] != seen[1] {
                    self.nodes.insert(node.id);
                }
            }
            (_, Some(Object::Cluster(_))) => self.cluster = true,
            _ => {}
        }
    }
}

/// Whether the task can be a backend.
fn is_reached(task: &Task) -> bool {
    task.status.state == TaskState::Running
}
