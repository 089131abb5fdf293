//! The general queries on a view.

use std::net::Ipv4Addr;
use std::sync::Arc;

use skep_model::{
    Attachment, AttachmentId, Cluster, Kind, Network, NetworkId, Node, NodeId, Object, ObjectKey, Service,
    ServiceId, ServiceRelease, ServiceSpec, Stack, StackId, Subnet, Task, TaskId, Timestamp, Transaction,
};
use thiserror::Error;

use crate::apply;
use crate::reads::{Reads, View};
use crate::refused::Refused;
use crate::released_addresses;
use crate::tables::Tables;
use crate::visits::visit;

/// A name, id or prefix does not identify exactly one object.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum FindError {
    /// No object matches.
    #[error("no such {}: {reference}", kind.word())]
    NotFound {
        /// The kind of object.
        kind: Kind,
        /// The name, id or prefix.
        reference: String,
    },
    /// Several objects match.
    #[error("{} {reference} is ambiguous ({count} matches found): {matches}", kind.word())]
    Ambiguous {
        /// The kind of object.
        kind: Kind,
        /// The name, id or prefix.
        reference: String,
        /// Number of matches.
        count: usize,
        /// The first matches, each with its id and what tells it apart.
        matches: String,
    },
}

/// The kinds that use addresses.
const ADDRESSED: &[Kind] = &[Kind::Network, Kind::Service, Kind::Task, Kind::Attachment];
/// The kinds that can belong to a stack.
const STACKED: &[Kind] = &[Kind::Network, Kind::Service, Kind::Secret, Kind::Config];

/// Number of matches that an error lists.
const MATCHES_SHOWN: usize = 5;

impl View {
    /// Index of the last log entry that is included.
    pub fn version(&self) -> u64 {
        self.reading(&[]).version
    }

    /// The version at which an object of the kind was last changed.
    pub fn changed_at(&self, kind: Kind) -> u64 {
        self.reading(&[kind]).changed[kind as usize]
    }

    /// The version at which a task or attachment of the node last changed. It may be too high, but never too
    /// low.
    pub fn node_changed_at(&self, node: NodeId) -> u64 {
        let tables = self.reading(&[Kind::Task, Kind::Attachment]);
        tables.node_changed.get(&node).copied().unwrap_or(tables.restored)
    }

    /// All objects.
    pub fn objects(&self) -> impl Iterator<Item = Object> + '_ {
        self.reading(Kind::ALL).objects()
    }

    /// Number of objects of the kinds of which there can be many.
    pub fn size(&self) -> usize {
        let Tables { nodes, services, tasks, secrets, configs, .. } = &**self.reading(Kind::ALL);
        nodes.len() + services.len() + tasks.len() + secrets.len() + configs.len()
    }

    /// One object.
    pub fn get(&self, key: ObjectKey) -> Option<Object> {
        self.reading_one(key).get(key)
    }

    /// Whether the transaction would be applied to this state. Names are not checked.
    ///
    /// # Errors
    /// The reason why it would be refused.
    pub fn check(&self, transaction: &Transaction) -> Result<(), Refused> {
        apply::check(self.reading(&[]), transaction)
    }

    /// The same for a transaction that was decided on these reads.
    pub(crate) fn check_with(&self, transaction: &Transaction, reads: &Reads) -> Result<(), Refused> {
        self.check(transaction)?;
        if reads.hold_in(self.reading(&[])) { Ok(()) } else { Err(Refused::Outdated) }
    }

    /// The swarm, once it is initialised.
    pub fn cluster(&self) -> Option<&Arc<Cluster>> {
        self.reading(&[Kind::Cluster]).clusters.values().next()
    }

    /// One stack.
    pub fn stack(&self, id: StackId) -> Option<&Arc<Stack>> {
        self.reading_one(ObjectKey::Stack(id)).stacks.get(&id)
    }

    /// The stack of this name.
    pub fn stack_named(&self, name: &str) -> Option<&Arc<Stack>> {
        match self.named(Kind::Stack, name)? {
            ObjectKey::Stack(id) => self.stack(id),
            _ => None,
        }
    }

    /// All stacks, by id.
    pub fn stacks(&self) -> impl Iterator<Item = &Arc<Stack>> {
        self.reading(&[Kind::Stack]).stacks.values()
    }

    /// One network.
    pub fn network(&self, id: NetworkId) -> Option<&Arc<Network>> {
        self.reading_one(ObjectKey::Network(id)).networks.get(&id)
    }

    /// The network of this name.
    pub fn network_named(&self, name: &str) -> Option<&Arc<Network>> {
        match self.named(Kind::Network, name)? {
            ObjectKey::Network(id) => self.network(id),
            _ => None,
        }
    }

    /// All networks, by id.
    pub fn networks(&self) -> impl Iterator<Item = &Arc<Network>> {
        self.reading(&[Kind::Network]).networks.values()
    }

    /// The network that carries the traffic of published ports.
    pub fn ingress(&self) -> Option<&Arc<Network>> {
        self.networks().find(|network| network.spec.ingress)
    }

    /// One service.
    pub fn service(&self, id: ServiceId) -> Option<&Arc<Service>> {
        self.reading_one(ObjectKey::Service(id)).services.get(&id)
    }

    /// The service of this name.
    pub fn service_named(&self, name: &str) -> Option<&Arc<Service>> {
        match self.named(Kind::Service, name)? {
            ObjectKey::Service(id) => self.service(id),
            _ => None,
        }
    }

    /// The services that share the network namespace of the service with this name.
    pub fn network_sharers<'v>(&'v self, name: &'v str) -> impl Iterator<Item = &'v Arc<Service>> {
        let all = &self.reading(&[Kind::Service]).indexes.network_sharers;
        let from = (!all.is_empty()).then(|| all.range((name.to_owned(), ServiceId::new(0))..));
        from.into_iter()
            .flatten()
            .take_while(move |entry| entry.0 == name)
            .filter_map(|entry| self.service(entry.1))
    }

    /// All services, by id.
    pub fn services(&self) -> impl Iterator<Item = &Arc<Service>> {
        self.reading(&[Kind::Service]).services.values()
    }

    /// One version of a service's spec that tasks refer to.
    pub fn release(&self, service: ServiceId, spec_version: u64) -> Option<&Arc<ServiceRelease>> {
        self.reading_one(ObjectKey::ServiceRelease((service, spec_version)))
            .releases
            .get(&(service, spec_version))
    }

    /// All spec versions that tasks may refer to.
    pub fn releases(&self) -> impl Iterator<Item = &Arc<ServiceRelease>> {
        self.reading(&[Kind::ServiceRelease]).releases.values()
    }

    /// Those of one service, even if it was removed.
    pub fn service_releases(&self, service: ServiceId) -> impl Iterator<Item = &Arc<ServiceRelease>> {
        self.reading(&[Kind::ServiceRelease])
            .releases
            .range((service, 0)..=(service, u64::MAX))
            .map(|entry| entry.1)
    }

    /// The spec that a task runs.
    pub fn task_spec(&self, task: &Task) -> Option<&Arc<ServiceSpec>> {
        self.release(task.service, task.spec_version).map(|release| &release.spec)
    }

    /// One task.
    pub fn task(&self, id: TaskId) -> Option<&Arc<Task>> {
        visit(self.reading_one(ObjectKey::Task(id)).tasks.get(&id))
    }

    /// All tasks, by id.
    pub fn tasks(&self) -> impl Iterator<Item = &Arc<Task>> {
        self.reading(&[Kind::Task]).tasks.values().map(visit)
    }

    /// One attachment.
    pub fn attachment(&self, id: AttachmentId) -> Option<&Arc<Attachment>> {
        self.reading_one(ObjectKey::Attachment(id)).attachments.get(&id)
    }

    /// All attachments, by id.
    pub fn attachments(&self) -> impl Iterator<Item = &Arc<Attachment>> {
        self.reading(&[Kind::Attachment]).attachments.values()
    }

    /// A node's attachments.
    pub fn node_attachments(&self, node: NodeId) -> impl Iterator<Item = &Arc<Attachment>> {
        let all =
            self.reading(&[Kind::Attachment]).indexes.node_attachments.range((node, AttachmentId::new(0))..);
        all.take_while(move |entry| entry.0 == node).filter_map(|entry| self.attachment(entry.1))
    }

    /// The services with the label of this stack.
    pub fn stack_services(&self, stack: &str) -> Vec<&Arc<Service>> {
        let keys = self.stack_keys(stack);
        keys.filter_map(|key| if let ObjectKey::Service(id) = key { self.service(id) } else { None })
            .collect()
    }

    /// The networks with the label of this stack.
    pub fn stack_networks(&self, stack: &str) -> Vec<&Arc<Network>> {
        let keys = self.stack_keys(stack);
        keys.filter_map(|key| if let ObjectKey::Network(id) = key { self.network(id) } else { None })
            .collect()
    }

    /// Whether anything has the label of this stack.
    pub fn has_stack(&self, stack: &str) -> bool {
        self.stack_keys(stack).next().is_some()
    }

    /// The service of a task, or the one whose `pre_start` step or one-off command it runs.
    pub fn owner(&self, service: ServiceId) -> Option<&Arc<Service>> {
        self.service(service)
            .or_else(|| self.service(service.steps()))
            .or_else(|| self.service(service.one_offs()))
    }

    /// Whether tasks with this id in place of a service's run one-off commands.
    pub fn is_one_off(&self, service: ServiceId) -> bool {
        self.service(service.one_offs()).is_some()
    }

    /// The names of all stacks that appear in labels.
    pub fn stack_names(&self) -> Vec<String> {
        let mut names: Vec<String> =
            self.reading(STACKED).indexes.stacks.iter().map(|entry| entry.0.clone()).collect();
        names.dedup();
        names
    }

    /// Whether any object uses the address.
    pub fn address_in_use(&self, network: NetworkId, address: Ipv4Addr) -> bool {
        self.reading(ADDRESSED).indexes.addresses.contains_key(&(network, address))
    }

    /// Number of addresses that objects use on a network.
    pub fn address_count(&self, network: NetworkId) -> u32 {
        self.reading(ADDRESSED).indexes.address_counts.get(&network).copied().unwrap_or(0)
    }

    /// The used addresses of a network in order, starting from `first`.
    pub fn addresses_in_use(&self, network: NetworkId, first: Ipv4Addr) -> impl Iterator<Item = Ipv4Addr> {
        let from_first = self.reading(ADDRESSED).indexes.addresses.range((network, first)..);
        from_first.take_while(move |(held, _)| held.0 == network).map(|(held, _)| held.1)
    }

    /// The time until which a released address must not be given out again; none if it is available.
    pub fn address_rests_until(&self, address: Ipv4Addr, now: Timestamp) -> Option<Timestamp> {
        self.subnet_rests_until(Subnet::single(address), now)
    }

    /// The time until which a released subnet must not be given out again; none if it is available.
    pub fn subnet_rests_until(&self, subnet: Subnet, now: Timestamp) -> Option<Timestamp> {
        self.reading(ADDRESSED).resting.released_at(subnet).and_then(|at| released_addresses::end(at, now))
    }

    /// Recently released addresses and subnets in this range, each with the time when it becomes available.
    /// Addresses are given as subnets with one address.
    pub fn resting_within(
        &self,
        range: Subnet,
        now: Timestamp,
    ) -> impl Iterator<Item = (Subnet, Timestamp)> + '_ {
        self.reading(ADDRESSED)
            .resting
            .within(range)
            .filter_map(move |(each, at)| Some((each, released_addresses::end(at, now)?)))
    }

    /// The same, but each with the time when it was released.
    pub fn released_within(
        &self,
        range: Subnet,
        now: Timestamp,
    ) -> impl Iterator<Item = (Subnet, Timestamp)> + '_ {
        self.reading(ADDRESSED)
            .resting
            .within(range)
            .filter(move |(_, at)| released_addresses::end(*at, now).is_some())
    }

    /// All recently released addresses and subnets with their time of release, as stored in a snapshot.
    /// Addresses are given as subnets with one address.
    pub fn resting(&self) -> impl Iterator<Item = (Subnet, Timestamp)> + '_ {
        self.reading(ADDRESSED).resting.iter()
    }

    /// Finds a service by id, name or unique prefix of its id, in this order.
    ///
    /// # Errors
    /// If no service matches, or more than one.
    pub fn find_service(&self, reference: &str) -> Result<&Arc<Service>, FindError> {
        let exact = reference.parse().ok().and_then(|id| self.service(id));
        let named = exact.or_else(|| self.service_named(reference));
        named.map_or_else(
            || {
                by_prefix(
                    Kind::Service,
                    reference,
                    self.services(),
                    |service| service.id,
                    |service| service.spec.name.clone(),
                )
            },
            Ok,
        )
    }

    /// Finds a network by id, name or unique prefix of its id, in this order.
    ///
    /// # Errors
    /// If no network matches, or more than one.
    pub fn find_network(&self, reference: &str) -> Result<&Arc<Network>, FindError> {
        let exact = reference.parse().ok().and_then(|id| self.network(id));
        let named = exact.or_else(|| self.network_named(reference));
        named.map_or_else(
            || {
                by_prefix(
                    Kind::Network,
                    reference,
                    self.networks(),
                    |network| network.id,
                    |network| network.spec.name.clone(),
                )
            },
            Ok,
        )
    }

    /// Finds a task by id or unique prefix of its id.
    ///
    /// # Errors
    /// If no task matches, or more than one.
    pub fn find_task(&self, reference: &str) -> Result<&Arc<Task>, FindError> {
        let exact = reference.parse().ok().and_then(|id| self.task(id));
        exact.map_or_else(
            || {
                by_prefix(
                    Kind::Task,
                    reference,
                    self.tasks(),
                    |task| task.id,
                    |task| task.status.state.to_string(),
                )
            },
            Ok,
        )
    }

    /// Finds a node by id, hostname or unique prefix of its id, in this order.
    ///
    /// # Errors
    /// If no node matches, or more than one.
    pub fn find_node(&self, reference: &str) -> Result<&Arc<Node>, FindError> {
        if let Some(node) = reference.parse().ok().and_then(|id| self.node(id)) {
            return Ok(node);
        }
        let mut named = self.nodes().filter(|node| node.description.hostname == reference);
        match (named.next(), named.count()) {
            (Some(node), 0) => Ok(node),
            (Some(_), more) => Err(FindError::Ambiguous {
                kind: Kind::Node,
                reference: reference.to_owned(),
                count: more + 1,
                matches: listed(
                    self.nodes().filter(|node| node.description.hostname == reference),
                    |node| node.id,
                    state_of,
                ),
            }),
            (None, _) => by_prefix(Kind::Node, reference, self.nodes(), |node| node.id, state_of),
        }
    }

    #[cfg(test)]
    pub(crate) fn indexes(&self) -> &crate::index::Indexes {
        &self.reading(Kind::ALL).indexes
    }

    fn stack_keys(&self, stack: &str) -> impl Iterator<Item = ObjectKey> + '_ {
        let stack = stack.to_owned();
        let first = (stack.clone(), ObjectKey::Cluster(skep_model::ClusterId::new(0)));
        let all = self.reading(STACKED).indexes.stacks.range(first..);
        all.take_while(move |entry| entry.0 == stack).map(|entry| entry.1)
    }
}

pub(crate) fn by_prefix<'a, T, I: ToString>(
    kind: Kind,
    reference: &str,
    all: impl Iterator<Item = &'a Arc<T>>,
    id: impl Fn(&T) -> I,
    detail: impl Fn(&T) -> String,
) -> Result<&'a Arc<T>, FindError> {
    let found = all.filter(|object| !reference.is_empty() && id(object).to_string().starts_with(reference));
    let found: Vec<&Arc<T>> = found.collect();
    let reference = reference.to_owned();
    match found.as_slice() {
        [object] => Ok(object),
        [] => Err(FindError::NotFound { kind, reference }),
        several => {
            let (count, matches) = (several.len(), listed(several.iter().copied(), id, detail));
            Err(FindError::Ambiguous { kind, reference, count, matches })
        }
    }
}

/// The first matches as one text.
fn listed<'a, T: 'a, I: ToString>(
    all: impl Iterator<Item = &'a Arc<T>>,
    id: impl Fn(&T) -> I,
    detail: impl Fn(&T) -> String,
) -> String {
    let shown =
        all.take(MATCHES_SHOWN).map(|object| format!("{} ({})", id(object).to_string(), detail(object)));
    shown.collect::<Vec<_>>().join(", ")
}

fn state_of(node: &Node) -> String {
    format!("{}, {}", node.description.hostname, node.status.state)
}
