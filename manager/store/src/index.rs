//! Indexes for finding objects by name, stack, node or address.

use std::net::Ipv4Addr;

use imbl::{OrdMap, OrdSet};
use skep_model::{
    AttachmentId, Kind, NetworkId, NodeId, Object, ObjectKey, STACK_LABEL, ServiceId, VolumeGroupId, VolumeId,
};

use crate::name_key::NameKey;
use crate::node_index::NodeIndexes;
use crate::release_index::ReleaseIndexes;
use crate::route_index::RouteIndexes;
use crate::task_index::TaskIndexes;

/// All indexes. They can be rebuilt from the tables.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Indexes {
    /// Objects by name. Names are unique within a kind.
    pub(crate) names: OrdMap<NameKey, ObjectKey>,
    /// Services, networks, secrets and configs by the stack named in their label.
    pub(crate) stacks: OrdSet<(String, ObjectKey)>,
    pub(crate) tasks: TaskIndexes,
    pub(crate) nodes: NodeIndexes,
    pub(crate) releases: ReleaseIndexes,
    pub(crate) routes: RouteIndexes,
    /// Services by the name of the service whose network namespace they share.
    pub(crate) network_sharers: OrdSet<(String, ServiceId)>,
    /// Attachments by node.
    pub(crate) node_attachments: OrdSet<(NodeId, AttachmentId)>,
    /// Records of volumes by name and node.
    pub(crate) volumes: OrdSet<(String, NodeId, VolumeId)>,
    /// The same by the name that is mounted, and slot.
    pub(crate) slot_volumes: OrdSet<(String, u32, VolumeId)>,
    /// Those of anonymous volumes by service and slot.
    pub(crate) anonymous_volumes: OrdSet<(String, u32, VolumeId)>,
    /// Groups of volumes by the name of each volume, and node.
    pub(crate) grouped: OrdSet<(String, NodeId, VolumeGroupId)>,
    /// Addresses in use, with the number of objects that use them. An old and a new object may share an
    /// address for a moment.
    pub(crate) addresses: OrdMap<(NetworkId, Ipv4Addr), u32>,
    /// The sum of these numbers for each network.
    pub(crate) address_counts: OrdMap<NetworkId, u32>,
}

impl Indexes {
    /// The object with this unique name. For a node, that is the digest of its key.
    pub(crate) fn named(&self, kind: Kind, name: &str) -> Option<ObjectKey> {
        if kind == Kind::Node {
            let next = self.nodes.keys.get_next(&(name.into(), NodeId::new(0)));
            return next.filter(|next| *next.0 == *name).map(|next| ObjectKey::Node(next.1));
        }
        self.names.get(&NameKey::new(kind, name)).copied()
    }

    /// Updates the indexes after a change of one object. It writes only entries that differ, since most
    /// changes affect only a few indexes.
    pub(crate) fn change(&mut self, before: Option<&Object>, after: Option<&Object>) {
        let names = [before, after].map(|object| Some((object?.key(), name_of(object?)?)));
        if names[0] != names[1] {
            names[0].map(|(key, name)| self.names.remove(&NameKey::new(key.kind(), name)));
            names[1].map(|(key, name)| self.names.insert(NameKey::new(key.kind(), name), key));
        }
        let stacks = [before, after].map(|object| Some((stack_of(object?)?.to_owned(), object?.key())));
        let [old_stack, new_stack] = stacks;
        rekey(&mut self.stacks, old_stack, new_stack);
        let addresses = [before, after].map(|object| object.map(addresses_of).unwrap_or_default());
        if addresses[0] != addresses[1] {
            for address in &addresses[0] {
                drop_one(&mut self.addresses, *address);
                drop_one(&mut self.address_counts, address.0);
            }
            for address in &addresses[1] {
                add_one(&mut self.addresses, *address);
                add_one(&mut self.address_counts, address.0);
            }
        }
        let tasks = [before, after].map(|object| match object {
            Some(Object::Task(task)) => Some(&**task),
            _ => None,
        });
        self.tasks.change(tasks[0], tasks[1]);
        let hosts = tasks.map(|task| task?.node);
        if hosts[0] != hosts[1] {
            hosts.into_iter().flatten().for_each(|node| self.nodes.check_emptied(node, &self.tasks));
        }
        let [old_place, new_place] = [before, after].map(|object| match object {
            Some(Object::Attachment(own)) => Some((own.node, own.id)),
            _ => None,
        });
        rekey(&mut self.node_attachments, old_place, new_place);
        let volumes = [before, after].map(|object| match object {
            Some(Object::Volume(own)) => Some(own),
            _ => None,
        });
        let of_slots = volumes.map(|it| it.filter(|it| !it.is_global()));
        let [old, new] = of_slots.map(|it| it.map(|it| (it.name.clone(), it.node, it.id)));
        rekey(&mut self.volumes, old, new);
        let [old, new] = of_slots.map(|it| it.map(|it| (it.mounted_name().to_owned(), it.slot, it.id)));
        rekey(&mut self.slot_volumes, old, new);
        let [old, new] = volumes
            .map(|it| it.filter(|it| !it.target.is_empty()).map(|it| (it.service.clone(), it.slot, it.id)));
        rekey(&mut self.anonymous_volumes, old, new);
        grouped(before).for_each(|entry| drop(self.grouped.remove(&entry)));
        self.grouped.extend(grouped(after));
        let [old_sharer, new_sharer] = [before, after].map(|object| match object {
            Some(Object::Service(own)) if !own.spec.task.network_of.is_empty() => {
                Some((own.spec.task.network_of.clone(), own.id))
            }
            _ => None,
        });
        rekey(&mut self.network_sharers, old_sharer, new_sharer);
        let nodes = [before, after].map(|object| match object {
            Some(Object::Node(node)) => Some(&**node),
            _ => None,
        });
        self.nodes.change(nodes, &self.tasks);
        self.releases.change([before, after]);
        self.routes.change([before, after]);
    }
}

/// Replaces one entry with another if they differ.
pub(crate) fn rekey<K: Ord + Clone>(entries: &mut OrdSet<K>, before: Option<K>, after: Option<K>) {
    if before != after {
        before.map(|key| entries.remove(&key));
        after.map(|key| entries.insert(key));
    }
}

/// Moves one count from the key `before` to the key `after` if they differ.
pub(crate) fn recount<K: Ord + Clone>(counts: &mut OrdMap<K, u32>, before: Option<K>, after: Option<K>) {
    if before != after {
        before.into_iter().for_each(|key| drop_one(counts, key));
        after.into_iter().for_each(|key| add_one(counts, key));
    }
}

fn add_one<K: Ord + Clone>(counts: &mut OrdMap<K, u32>, key: K) {
    match counts.get_mut(&key) {
        Some(count) => *count += 1,
        None => drop(counts.insert(key, 1)),
    }
}

fn drop_one<K: Ord + Clone>(counts: &mut OrdMap<K, u32>, key: K) {
    let left = counts.get(&key).copied().unwrap_or(0).saturating_sub(1);
    if left == 0 {
        counts.remove(&key);
    } else {
        counts.insert(key, left);
    }
}

/// The name by which users find the object; none if objects of this kind need no unique name.
pub(crate) fn name_of(object: &Object) -> Option<&str> {
    match object {
        Object::Service(service) => Some(&service.spec.name),
        Object::Network(network) => Some(&network.spec.name),
        Object::Stack(stack) => Some(&stack.spec.name),
        Object::Secret(secret) => Some(&secret.spec.name),
        Object::Config(config) => Some(&config.spec.name),
        Object::Credential(credential) => Some(&credential.name),
        Object::Cluster(_)
        | Object::Node(_)
        | Object::ServiceRelease(_)
        | Object::Task(_)
        | Object::TaskRecord(_)
        | Object::Attachment(_)
        | Object::StackRevision(_)
        | Object::Certificate(_)
        | Object::VolumeGroup(_)
        | Object::BackupTarget(_)
        | Object::StackAccess(_)
        | Object::AuditEntry(_)
        | Object::Alerting(_)
        | Object::Volume(_) => None,
    }
}

fn stack_of(object: &Object) -> Option<&str> {
    let labels = match object {
        Object::Service(service) => &service.spec.labels,
        Object::Network(network) => &network.spec.labels,
        Object::Secret(secret) => &secret.spec.labels,
        Object::Config(config) => &config.spec.labels,
        _ => return None,
    };
    labels.get(STACK_LABEL).map(String::as_str)
}

/// The addresses that the object uses. An ended task uses none, because its container is gone.
pub(crate) fn addresses_of(object: &Object) -> Vec<(NetworkId, Ipv4Addr)> {
    match object {
        Object::Service(service) => service.endpoint.vips.clone(),
        Object::Task(task) if !task.status.state.is_ended() => {
            task.networks.iter().map(|place| (place.network, place.address)).collect()
        }
        Object::Attachment(attachment) => {
            attachment.places.iter().filter_map(|place| Some((place.network, place.address?))).collect()
        }
        _ => Vec::new(),
    }
}

fn grouped(object: Option<&Object>) -> impl Iterator<Item = (String, NodeId, VolumeGroupId)> {
    let group = match object {
        Some(Object::VolumeGroup(group)) => Some(group),
        _ => None,
    };
    group
        .into_iter()
        .flat_map(|group| group.volumes.iter().map(|volume| (volume.name.clone(), group.node, group.id)))
}
