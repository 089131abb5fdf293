//! Replaces `volumes_from` with the mounts of the other service, and a dependency on it.
//!
//! The dependency holds a task back until the other service has a node. The scheduler then sends the task to the node
//! that has the volumes. An anonymous volume gets a name for this.

use std::collections::{BTreeMap, BTreeSet};

use super::Profiles;
use crate::merge::mount_point;
use crate::reader::{Diagnostics, Field};
use crate::yaml::{MappingEntry, Node, NodeKind, join};

/// The longest chain of services that take volumes from each other.
const CHAIN_MAX: usize = 32;

/// Resolves `volumes_from` of the services that are deployed.
/// Returns the keys that it has given to anonymous volumes.
pub(crate) fn share_volumes(root: &mut Node, profiles: &Profiles, out: &mut Diagnostics) -> Vec<String> {
    if profiles.active(root).all(|service| service.value.entry("volumes_from").is_none()) {
        return Vec::new();
    }
    let declared = root.section("volumes").iter().map(|volume| volume.key.clone()).collect();
    let services = root.section_mut("services");
    let places = services.iter().enumerate().map(|(index, service)| (service.key.clone(), index)).collect();
    let mut sharing = VolumesFromResolver {
        services,
        places,
        profiles,
        declared,
        named: Vec::new(),
        chain: Vec::new(),
        out,
    };
    for index in 0..sharing.services.len() {
        if profiles.is_active(&sharing.services[index].key) {
            sharing.resolve(index);
        }
    }
    let named = sharing.named;
    let keys = named.iter().map(|volume| volume.key.clone()).collect();
    if let Some(at) = named.first().map(|volume| volume.at)
        && let Some(Node { kind: NodeKind::Mapping(volumes), .. }) =
            root.get_or_insert("volumes", Node::mapping(at, []))
    {
        volumes.extend(named);
    }
    keys
}

struct VolumesFromResolver<'a> {
    services: &'a mut [MappingEntry],
    /// The index of each service.
    places: BTreeMap<String, usize>,
    profiles: &'a Profiles,
    /// The keys of all volumes.
    declared: BTreeSet<String>,
    /// The volumes that were anonymous.
    named: Vec<MappingEntry>,
    /// The services that wait for the volumes of the next one.
    chain: Vec<usize>,
    out: &'a mut Diagnostics,
}

impl VolumesFromResolver<'_> {
    fn resolve(&mut self, index: usize) {
        let Some(list) = self.services[index].value.take("volumes_from") else { return };
        let field = Field::of(&list, &join("services", &self.services[index].key));
        self.chain.push(index);
        // A later item wins a mount point over an earlier one, and the service's own mounts win over all.
        for item in field.items(self.out).iter().rev() {
            let Some(text) = item.text(self.out) else { continue };
            match self.source(&text) {
                Ok((source, read_only)) => {
                    self.resolve(source);
                    let mounts = self.mounts_of(source, item);
                    self.receive(index, source, mounts, read_only, item);
                }
                Err(message) => item.refuse(self.out, message),
            }
        }
        self.chain.pop();
    }

    /// Reads `SERVICE[:ro|rw]`.
    fn source(&self, text: &str) -> Result<(usize, bool), String> {
        let (name, read_only) = match text.split_once(':') {
            None => (text, false),
            Some((name, mode @ ("ro" | "rw"))) => (name, mode == "ro"),
            Some(("container", _)) => {
                return Err(
                    "only services can share their volumes: declare the container's as external".into()
                );
            }
            Some(_) => return Err(format!("'{text}' is not SERVICE, SERVICE:ro or SERVICE:rw")),
        };
        match self.places.get(name).copied() {
            None => Err(format!("there is no service '{name}' in the stack")),
            Some(_) if !self.profiles.is_active(name) => {
                Err(format!("the service '{name}' is left out: add one of its profiles to COMPOSE_PROFILES"))
            }
            Some(index) if self.chain.contains(&index) => {
                Err(format!("the service '{name}' takes its volumes from this one: remove one of the two"))
            }
            Some(_) if self.chain.len() > CHAIN_MAX => {
                Err(format!("volumes are passed on through more than {CHAIN_MAX} services"))
            }
            Some(index) => Ok((index, read_only)),
        }
    }

    /// Copies of the volumes and bind mounts of a service. Its anonymous volumes get names first.
    fn mounts_of(&mut self, source: usize, item: &Field<'_>) -> Vec<Node> {
        let MappingEntry { key: service, value, .. } = &mut self.services[source];
        let Some(list) = value.get_mut("volumes").filter(|_| item.spend(self.out, 0, 0)) else {
            return Vec::new();
        };
        let (values, bytes) = list.cost();
        let NodeKind::Sequence(mounts) = &mut list.kind else { return Vec::new() };
        if !item.spend(self.out, values, bytes + service.len() * mounts.len()) {
            return Vec::new();
        }
        let is_anonymous = |mount: &Node| {
            mount.text_at("type") == Some("volume") && mount.text_at("source").is_none_or(str::is_empty)
        };
        for mount in mounts.iter_mut().filter(|mount| is_anonymous(mount)) {
            let path = mount_point(mount).replace(|c: char| !c.is_ascii_alphanumeric(), "_");
            let (key, at) = (format!("{service}{path}"), mount.at);
            if !self.declared.insert(key.clone()) {
                let volume = format!("the anonymous volume {} of '{service}'", mount_point(mount));
                item.refuse(
                    self.out,
                    format!("{volume} would be named '{key}', like another: give it a name"),
                );
            }
            mount.take("source");
            mount.get_or_insert("source", Node::text(at, &key));
            self.named.push(MappingEntry { key, at, value: Node::plain(at, "null") });
        }
        mounts.iter().filter(|mount| mount.text_at("type") != Some("tmpfs")).cloned().collect()
    }

    fn receive(&mut self, index: usize, source: usize, mounts: Vec<Node>, read_only: bool, item: &Field<'_>) {
        let (at, name) = (item.at, self.services[source].key.clone());
        if mounts.is_empty() {
            let advice =
                "those that only its image declares are not shared, so list them under its 'volumes'";
            item.warn(self.out, format!("the service '{name}' has no volumes in the file: {advice}"));
        }
        let service = &mut self.services[index].value;
        if has_several_tasks(service) && mounts.iter().any(|mount| mount.text_at("type") == Some("volume")) {
            let message = "a volume is on one node: tasks of this service on other nodes get an empty one";
            item.warn(self.out, message);
        }
        if let Some(Node { kind: NodeKind::Sequence(own), .. }) =
            service.get_or_insert("volumes", Node::new(at, NodeKind::Sequence(Vec::new())))
            && item.spend(self.out, own.len(), 0)
        {
            let taken: BTreeSet<String> = own.iter().map(|mount| mount_point(mount).to_owned()).collect();
            for mut mount in mounts.into_iter().filter(|mount| !taken.contains(mount_point(mount))) {
                if read_only {
                    mount.take("read_only");
                    mount.get_or_insert("read_only", Node::plain(at, "true"));
                }
                own.push(mount);
            }
        }
        if let Some(dependencies) = service.get_or_insert("depends_on", Node::mapping(at, [])) {
            dependencies
                .get_or_insert(&name, Node::mapping(at, [("condition", Node::text(at, "service_started"))]));
        }
    }
}

fn has_several_tasks(service: &Node) -> bool {
    let deploy = |key: &str| service.get("deploy")?.text_at(key);
    let replicas = deploy("replicas").or_else(|| service.text_at("scale"));
    replicas.is_some_and(|count| !matches!(count, "0" | "1"))
        || deploy("mode").is_some_and(|mode| mode.starts_with("global"))
}
