//! The other names under which Compose lets services reach each other: `container_name`, and the aliases in `links`.

use std::collections::{BTreeMap, BTreeSet};

use skep_model::validate_name;

use super::Profiles;
use crate::caller::Dialect;
use crate::reader::{Diagnostics, Field};
use crate::yaml::{MappingEntry, Node, NodeKind};

/// Adds these names to the aliases of the services that they stand for. `docker stack deploy` ignores both keys, so
/// its dialect gives warnings instead.
pub(crate) fn add_aliases(root: &mut Node, profiles: &Profiles, dialect: Dialect, out: &mut Diagnostics) {
    let names: BTreeSet<&str> = root.section("services").iter().map(|service| service.key.as_str()).collect();
    let mut aliases: BTreeMap<String, Vec<Node>> = BTreeMap::new();
    for service in profiles.active(root) {
        for (field, owner, alias) in asked(service, dialect, out) {
            if !names.contains(owner.as_str()) {
                field.warn(out, format!("has no effect: there is no service '{owner}' in the stack"));
            } else if let Err(error) = validate_name("", &alias.replace('.', "-")) {
                field.warn(out, format!("has no effect: {}", error.reason));
            } else if alias != owner {
                aliases.entry(owner).or_default().push(Node::text(field.at, alias));
            }
        }
    }
    for service in root.section_mut("services") {
        if let Some(aliases) = aliases.get(&service.key) {
            add(service, aliases, out);
        }
    }
}

/// The names that a service gives, each with its place and the service that it stands for.
fn asked<'n>(
    service: &'n MappingEntry,
    dialect: Dialect,
    out: &mut Diagnostics,
) -> Vec<(Field<'n>, String, String)> {
    let mut found = Vec::new();
    let keys = service
        .value
        .entries()
        .iter()
        .filter(|entry| matches!(entry.key.as_str(), "container_name" | "links"));
    for entry in keys.filter(|entry| !entry.value.is_empty()) {
        let field = Field::of(entry, &Field::of(service, "services").path);
        if dialect == Dialect::Stack {
            let advice = "only the names of services and their 'aliases' under 'networks' resolve";
            field.warn(out, format!("has no effect: {advice}"));
        } else if field.key == "links" {
            for item in field.items(out) {
                let Some(text) = item.word(out) else { continue };
                let (owner, alias) = text.split_once(':').unwrap_or((&text, &text));
                found.push((item, owner.to_owned(), alias.to_owned()));
            }
        } else if let Some(name) = field.word(out).filter(|name| !name.is_empty()) {
            found.push((field, service.key.clone(), name));
        }
    }
    found
}

/// Adds aliases on all networks of a service.
fn add(service: &mut MappingEntry, aliases: &[Node], out: &mut Diagnostics) {
    let at = service.at;
    let mode = service.value.text_at("network_mode").unwrap_or_default();
    if matches!(mode, "host" | "none") || mode.starts_with("service:") {
        return;
    }
    let Some(networks) = service.value.get_or_insert("networks", Node::mapping(at, [])) else { return };
    if networks.is_empty() {
        *networks = Node::mapping(at, [("default", Node::plain(at, "null"))]);
    }
    for network in networks.entries_mut() {
        let list = network.value.get_or_insert("aliases", Node::new(at, NodeKind::Sequence(Vec::new())));
        if let Some(Node { kind: NodeKind::Sequence(known), .. }) = list
            && out.spend(at, "services", aliases.len(), 0)
        {
            let text = |alias: &Node| alias.scalar().map(|scalar| scalar.text.clone());
            let mut seen: BTreeSet<_> = known.iter().map(text).collect();
            known.extend(aliases.iter().filter(|alias| seen.insert(text(alias))).cloned());
        }
    }
}
