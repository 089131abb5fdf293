//! Merges two trees. The later one overrides the earlier one, key by key.

use std::collections::BTreeMap;

use crate::caller::Dialect;
use crate::problem::Diagnostics;
use crate::yaml::{MappingEntry, Node, NodeKind, join};

/// The lists of a service in which Compose keeps only the last of several items for the same thing.
const UNIQUE: [&str; 6] = ["ports", "volumes", "secrets", "configs", "devices", "tmpfs"];

/// Merges a later file into the earlier ones. Short forms must be expanded in both.
pub(super) fn overlay(base: &mut Node, over: Node, dialect: Dialect) {
    if base.is_null() {
        *base = over;
    } else {
        merge(base, over, &mut Vec::new(), dialect);
    }
}

/// Merges an entry of a top-level section, such as a service, into the one that it builds on.
pub(super) fn overlay_entry(base: &mut Node, over: Node, section: &str) {
    merge(base, over, &mut vec![section.to_owned(), String::new()], Dialect::Compose);
}

/// Keeps one item for each port, mount point and the like in the services of one file, as Compose does.
pub(super) fn drop_repeats(root: &mut Node, out: &mut Diagnostics) {
    for service in root.section_mut("services") {
        for MappingEntry { key, value, .. } in service.value.entries_mut() {
            let NodeKind::Sequence(items) = &mut value.kind else { continue };
            if !UNIQUE.contains(&key.as_str()) {
                continue;
            }
            let all = std::mem::take(items);
            put(items, all, identity(&["services", "", key], Dialect::Compose), |known, later| {
                if shown(known) != shown(&later) {
                    let message = format!("has no effect: the item in line {} replaces it", later.at.line);
                    out.warn(known.at, &join(&join("services", &service.key), key), message);
                }
                *known = later;
            });
        }
    }
}

fn merge(base: &mut Node, over: Node, path: &mut Vec<String>, dialect: Dialect) {
    let words: Vec<&str> = path.iter().map(String::as_str).collect();
    if over.is_null() && !(dialect == Dialect::Compose && takes_null(&words)) {
        return;
    }
    if is_whole(&words, base, &over, dialect) {
        *base = over;
        return;
    }
    match (&mut base.kind, over.kind) {
        (NodeKind::Mapping(entries), NodeKind::Mapping(new)) => {
            let identity = |entry: &MappingEntry| entry.key.clone();
            put(entries, new, identity, |known, entry| {
                path.push(entry.key);
                merge(&mut known.value, entry.value, path, dialect);
                path.pop();
            });
        }
        (NodeKind::Sequence(items), NodeKind::Sequence(new)) => {
            let is_subnet = matches!(words.as_slice(), ["networks", _, "ipam", "config"]);
            put(items, new, identity(&words, dialect), |known, item| match is_subnet {
                true => merge(known, item, &mut Vec::new(), dialect),
                false => *known = item,
            });
        }
        (kind, new) => {
            *kind = new;
            base.at = over.at;
        }
    }
}

/// Appends new items to a list. One with the identity of an item in the list is combined with that instead.
pub(super) fn put<T>(
    all: &mut Vec<T>,
    new: Vec<T>,
    identity: impl Fn(&T) -> String,
    mut combine: impl FnMut(&mut T, T),
) {
    let mut places = BTreeMap::new();
    for (index, known) in all.iter().enumerate() {
        places.entry(identity(known)).or_insert(index);
    }
    for item in new {
        let place = *places.entry(identity(&item)).or_insert(all.len());
        match all.get_mut(place) {
            Some(known) => combine(known, item),
            None => all.push(item),
        }
    }
}

/// Whether null is a value of its own for Compose. Elsewhere it says nothing.
fn takes_null(path: &[&str]) -> bool {
    matches!(
        path,
        ["services", _, "command" | "entrypoint"]
            | ["services", _, "environment" | "labels", _]
            | ["services", _, "build" | "deploy", "args" | "labels", _]
    )
}

/// Whether a later value replaces the earlier one completely instead of being merged.
fn is_whole(path: &[&str], base: &Node, over: &Node, dialect: Dialect) -> bool {
    match path {
        ["services", _, "command" | "entrypoint"] | ["services", _, "healthcheck", "test"] => true,
        ["services", _, "x-skep", "pre_start" | "http"] => true,
        ["networks" | "volumes" | "secrets" | "configs", _]
        | ["services", _, "networks", _, "aliases"]
        | ["services", _, "post_start" | "pre_stop" | "pre_start"] => dialect == Dialect::Stack,
        ["services", _, "ulimits", _] => dialect == Dialect::Compose,
        // Options belong to one driver.
        ["services", _, "logging"] => match (base.text_at("driver"), over.text_at("driver")) {
            (_, None) => false,
            (None, Some(_)) => dialect == Dialect::Stack,
            (Some(earlier), Some(later)) => earlier != later,
        },
        _ => false,
    }
}

/// The part of a list item that identifies it. A later item replaces an earlier one with the same identity.
fn identity(path: &[&str], dialect: Dialect) -> fn(&Node) -> String {
    match (path, dialect) {
        (["services", _, "ports"], Dialect::Stack) => |item| match item.text_at("published") {
            Some(published) => words(item, &["host_ip", "protocol"], published),
            None => words(item, &["host_ip", "protocol", "target"], "open"),
        },
        (["services", _, "ports"], Dialect::Compose) => |item| {
            let address = item.text_at("host_ip").unwrap_or("0.0.0.0");
            let protocol = item.text_at("protocol").unwrap_or("tcp");
            words(item, &["published", "target"], &format!("{address}/{protocol}"))
        },
        (["services", _, "volumes"], _) => |item| words(item, &[], mount_point(item)),
        (["services", _, "secrets" | "configs"], Dialect::Stack) => |item| words(item, &["source"], ""),
        (["services", _, "secrets"], Dialect::Compose) => {
            |item| words(item, &[], file_name(item).trim_start_matches("/run/secrets/"))
        }
        (["services", _, "configs"], Dialect::Compose) => {
            |item| words(item, &[], file_name(item).trim_start_matches('/'))
        }
        (["services", _, "devices"], Dialect::Compose) => |item| {
            match item.scalar() {
                Some(short) => short.text.split(':').take(2).filter(|part| part.starts_with('/')).last(),
                None => Some(file_name(item)),
            }
            .map_or_else(|| shown(item), str::to_owned)
        },
        (["services", _, "tmpfs"], Dialect::Compose) => {
            |item| shown(item).split(':').next().unwrap_or_default().to_owned()
        }
        // Each stack file's list counts as a whole, so no item replaces another.
        (["services", _, "env_file"], Dialect::Stack) => |item| format!("{:?}", item.at),
        (["services", _, "env_file"], Dialect::Compose) => |item| words(item, &["path"], ""),
        (["networks", _, "ipam", "config"], _) => |item| words(item, &["subnet"], ""),
        _ => shown,
    }
}

/// Where an item of `volumes` is mounted.
pub(crate) fn mount_point(item: &Node) -> &str {
    item.text_at("target").unwrap_or_default().trim_end_matches('/')
}

fn file_name(item: &Node) -> &str {
    item.text_at("target").or_else(|| item.text_at("source")).unwrap_or_default()
}

fn words(item: &Node, keys: &[&str], first: &str) -> String {
    if !matches!(item.kind, NodeKind::Mapping(_)) {
        return shown(item);
    }
    keys.iter().fold(first.to_owned(), |all, key| format!("{all}\n{}", item.text_at(key).unwrap_or_default()))
}

/// The value as text, without its position.
fn shown(node: &Node) -> String {
    match &node.kind {
        NodeKind::Scalar(scalar) => scalar.text.clone(),
        // Lengths keep the parts apart. Quotes would not do: their escapes double with each level of nesting.
        NodeKind::Sequence(items) => {
            format!("[{}]", items.iter().map(|item| sized(&shown(item))).collect::<String>())
        }
        NodeKind::Mapping(entries) => {
            let entry = |entry: &MappingEntry| sized(&entry.key) + &sized(&shown(&entry.value));
            format!("{{{}}}", entries.iter().map(entry).collect::<String>())
        }
    }
}

fn sized(text: &str) -> String {
    format!("{}:{text}", text.len())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::yaml::{parse, write};

    fn merged(base: &str, over: &str) -> String {
        let mut tree = parse(base, 0).unwrap();
        overlay(&mut tree, parse(over, 1).unwrap(), Dialect::Stack);
        write(&tree)
    }

    #[test]
    fn later_files_win_key_by_key() {
        for (base, over, wanted) in [
            ("{image: a, tty: true}", "{image: b, tty: false}", "{image: b, tty: false}"),
            ("{command: [a, b]}", "{command: [c]}", "{command: [c]}"),
            ("{labels: {a: b, c: d}}", "{labels: {c: e, f: g}}", "{labels: {a: b, c: e, f: g}}"),
            ("{dns: [a, b]}", "{dns: [b, c]}", "{dns: [a, b, c]}"),
            ("{image: a}", "{image: }", "{image: a}"),
            (
                "{ports: [{published: 1, target: 2}, {target: 5}, {target: 6}]}",
                "{ports: [{published: 1, target: 3}, {target: 6}]}",
                "{ports: [{published: 1, target: 3}, {target: 5}, {target: 6}]}",
            ),
            (
                "{volumes: [{target: /a, source: x}]}",
                "{volumes: [{target: /a, source: y}]}",
                "{volumes: [{target: /a, source: y}]}",
            ),
            (
                "{logging: {driver: local, options: {a: b}}}",
                "{logging: {driver: none}}",
                "{logging: {driver: none}}",
            ),
            (
                "{logging: {driver: local, options: {a: b}}}",
                "{logging: {options: {c: d}}}",
                "{logging: {driver: local, options: {a: b, c: d}}}",
            ),
        ] {
            let file = |service: &str| format!("services: {{web: {service}}}");
            let plain = write(&parse(&file(wanted), 0).unwrap());
            assert_eq!(merged(&file(base), &file(over)), plain, "{base} + {over}");
        }
    }

    #[test]
    fn what_stands_beside_services_is_taken_as_a_whole() {
        let both = merged("secrets: {s: {file: a}, t: {file: b}}", "secrets: {s: {external: true}}");
        assert_eq!(both, "secrets:\n  s:\n    external: true\n  t:\n    file: b\n");
        assert_eq!(merged("", "a: b"), "a: b\n");
    }
}
