//! Converts networks and the services' connections to them.

use std::collections::{BTreeMap, BTreeSet};

use skep_model::{Labels, LinkOptions, NetworkMode, NetworkSpec, NetworkTarget, STACK_LABEL, ServiceNetwork};

use super::environment::labels;
use super::ipam::{driver_opts, ipam};
use super::name::ObjectName;
use crate::caller::{Caller, Dialect};
use crate::reader::{Diagnostics, Field};

/// The network for services that name none.
const DEFAULT: &str = "default";

/// The networks of a file, by their keys.
pub(super) struct DeclaredNetworks {
    declared: BTreeMap<String, DeclaredNetwork>,
    dialect: Dialect,
}

struct DeclaredNetwork {
    spec: NetworkSpec,
    external: bool,
    used: bool,
}

impl DeclaredNetworks {
    pub(super) fn read(field: Option<&Field<'_>>, caller: Caller<'_>, out: &mut Diagnostics) -> Self {
        let mut declared = BTreeMap::new();
        for entry in field.map(|field| field.entries(out)).unwrap_or_default() {
            declared.insert(entry.key.to_owned(), network(&entry, caller, out));
        }
        declared.entry(DEFAULT.to_owned()).or_insert_with(|| DeclaredNetwork {
            spec: stack_network(DEFAULT, caller),
            external: false,
            used: false,
        });
        Self { declared, dialect: caller.dialect }
    }

    /// Reads a service's `networks` and marks them as used. `host` and `none` are not networks of the swarm
    /// but modes. `bridge` is ignored, because every network of a stack has access to the outside.
    pub(super) fn attach(
        &mut self,
        field: Option<&Field<'_>>,
        service: &str,
        mode: &mut NetworkMode,
        out: &mut Diagnostics,
    ) -> Vec<ServiceNetwork> {
        let before = out.all.len();
        let mut only_bridge = true;
        let fields = field.map(|field| field.entries(out)).unwrap_or_default();
        let mut attachments: Vec<ServiceNetwork> = Vec::new();
        let mut attached = BTreeSet::new();
        for entry in &fields {
            let name_bytes = self.declared.get(entry.key).map_or(0, |network| network.spec.name.len());
            if !entry.spend(out, 1, service.len() + name_bytes) {
                break;
            }
            let mut aliases = vec![service.to_owned()];
            read_aliases(entry, &mut aliases, out);
            let Some(network) = self.declared.get_mut(entry.key) else {
                let advice = "add it under the top-level 'networks'";
                entry.refuse_key(out, format!("the network '{}' is not declared: {advice}", entry.key));
                continue;
            };
            network.used = true;
            let target = NetworkTarget::Name(network.spec.name.clone());
            match (network.external, network.spec.name.as_str()) {
                (true, "host") => *mode = NetworkMode::Host,
                (true, "none") => *mode = NetworkMode::None,
                (true, "bridge") => continue,
                (_, name) if !attached.insert(name.to_owned()) => {
                    entry.refuse_key(out, "is the same network as another one here: remove one of them");
                }
                _ => attachments.push(ServiceNetwork {
                    target,
                    aliases,
                    options: link_options(entry, self.dialect, out),
                }),
            }
            only_bridge = false;
        }
        let asked_none = only_bridge && out.all.len() == before;
        if let Some(network) = self.declared.get_mut(DEFAULT).filter(|_| asked_none)
            && out.budget.spend(1, network.spec.name.len()).is_ok()
        {
            network.used = true;
            let target = NetworkTarget::Name(network.spec.name.clone());
            attachments.push(ServiceNetwork {
                target,
                aliases: vec![service.to_owned()],
                options: Default::default(),
            });
        }
        attachments
    }

    /// The stack's own networks that services use, sorted by name.
    pub(super) fn into_specs(self) -> Vec<NetworkSpec> {
        let own = self.declared.into_values().filter(|network| network.used && !network.external);
        let mut specs: Vec<NetworkSpec> = own.map(|network| network.spec).collect();
        specs.sort_by(|one, other| one.name.cmp(&other.name));
        specs
    }
}

fn stack_network(name: &str, caller: Caller<'_>) -> NetworkSpec {
    let labels = [(STACK_LABEL.to_owned(), caller.project.to_owned())].into();
    NetworkSpec { name: caller.full_name(name), labels, ..NetworkSpec::default() }
}

fn network(field: &Field<'_>, caller: Caller<'_>, out: &mut Diagnostics) -> DeclaredNetwork {
    let entries = field.entries(out);
    let ObjectName { text: name, external } = ObjectName::read(field, caller, out);
    if external {
        // An external network is created elsewhere, so its other keys have no effect, as in Docker's client.
        let spec = NetworkSpec { name, ..NetworkSpec::default() };
        return DeclaredNetwork { spec, external, used: false };
    }
    let mut spec = stack_network(field.key, caller);
    for entry in &entries {
        match entry.key {
            "internal" => spec.internal = entry.switch(out).unwrap_or_default(),
            "attachable" => spec.attachable = entry.switch(out).unwrap_or_default(),
            "labels" => spec.labels.extend(labels(entry, out)),
            // An overlay network does for a project what its bridge did.
            "driver"
                if caller.dialect == Dialect::Compose && field.node.text_at("driver") == Some("bridge") => {}
            "driver" => driver(entry, out),
            "driver_opts" => driver_opts(entry, &mut spec, out),
            "enable_ipv6" => spec.ipv6 = entry.switch(out).unwrap_or_default(),
            "ipam" => ipam(entry, &mut spec, out),
            _ => {}
        }
    }
    // Files switch IPv6 with a variable, and leave its subnet in.
    if !spec.ipv6 && spec.subnet6.take().is_some() {
        field.warn(out, "the IPv6 subnet has no effect without 'enable_ipv6: true'");
    }
    spec.labels.insert(STACK_LABEL.to_owned(), caller.project.to_owned());
    spec.name = name;
    DeclaredNetwork { spec, external, used: false }
}

fn driver(field: &Field<'_>, out: &mut Diagnostics) {
    if let Some(word) = field.text(out).filter(|word| !matches!(word.as_str(), "" | "overlay")) {
        field.warn(out, format!("'{word}' has no effect: the networks of services are overlay networks"));
    }
}

/// The driver options that an entry of `networks` has, or that keys of it or of a service stand for.
pub(super) fn link_options(field: &Field<'_>, dialect: Dialect, out: &mut Diagnostics) -> Labels {
    let mut all = Labels::new();
    for entry in field.entries(out).iter().filter(|entry| !entry.node.is_empty()) {
        let one = |key: &str, value: Option<String>| {
            Labels::from_iter(value.filter(|it| !it.is_empty()).map(|it| (key.to_owned(), it)))
        };
        let options = match entry.key {
            "driver_opts" => labels(entry, out),
            "mac_address" | "interface_name" if dialect == Dialect::Stack => {
                entry.warn(
                    out,
                    "has no effect: as in Docker Swarm, stack deploy ignores it; skep up applies it",
                );
                continue;
            }
            "mac_address" => one(LinkOptions::MAC, entry.word(out)),
            "interface_name" => one(LinkOptions::NAME, entry.word(out)),
            _ => continue,
        };
        match LinkOptions::read(&options) {
            Ok(_) => all.extend(options),
            Err(error) => entry.warn(out, format!("has no effect: {}", error.reason)),
        }
    }
    all
}

fn read_aliases(field: &Field<'_>, aliases: &mut Vec<String>, out: &mut Diagnostics) {
    let entries = field.entries(out);
    let listed = entries.iter().find(|entry| entry.key == "aliases").map(|entry| entry.items(out));
    let mut seen: BTreeSet<String> = aliases.iter().cloned().collect();
    for item in listed.unwrap_or_default() {
        let Some(alias) = item.text(out) else { continue };
        if let Err(error) = skep_model::validate_name("", &alias.replace('.', "-")) {
            item.refuse(out, error.reason);
        } else if seen.insert(alias.clone()) {
            aliases.push(alias);
        }
    }
}
