//! Merges several files into one. Later files override earlier ones, key by key, as in Docker's client.

use std::collections::BTreeMap;

use crate::yaml::{Entry, Kind, Node};

/// Merges a later file into the earlier ones. Short forms must be expanded in both.
pub(crate) fn overlay(base: &mut Node, over: Node) {
    if base.is_null() {
        *base = over;
    } else {
        merge(base, over, &mut Vec::new());
    }
}

fn merge(base: &mut Node, over: Node, path: &mut Vec<String>) {
    let words: Vec<&str> = path.iter().map(String::as_str).collect();
    if over.is_null() || is_whole(&words, base, &over) {
        if !over.is_null() {
            *base = over;
        }
        return;
    }
    match (&mut base.kind, over.kind) {
        (Kind::Mapping(entries), Kind::Mapping(new)) => {
            let mut places = first_places(entries.iter().map(|known| known.key.clone()));
            for entry in new {
                let place = *places.entry(entry.key.clone()).or_insert(entries.len());
                match entries.get_mut(place) {
                    Some(known) => {
                        path.push(entry.key);
                        merge(&mut known.value, entry.value, path);
                        path.pop();
                    }
                    None => entries.push(entry),
                }
            }
        }
        (Kind::Sequence(items), Kind::Sequence(new)) => {
            let identity = identity(&words);
            let mut places = first_places(items.iter().map(identity));
            for item in new {
                let place = *places.entry(identity(&item)).or_insert(items.len());
                match items.get_mut(place) {
                    Some(known) => *known = item,
                    None => items.push(item),
                }
            }
        }
        (kind, new) => {
            *kind = new;
            base.at = over.at;
        }
    }
}

/// The index at which each name first occurs.
fn first_places(names: impl Iterator<Item = String>) -> BTreeMap<String, usize> {
    let mut places = BTreeMap::new();
    for (index, name) in names.enumerate() {
        places.entry(name).or_insert(index);
    }
    places
}

/// Whether a later value replaces the earlier one completely instead of being merged.
fn is_whole(path: &[&str], base: &Node, over: &Node) -> bool {
    match path {
        ["networks" | "volumes" | "secrets" | "configs", _]
        | ["services", _, "command" | "entrypoint"]
        | ["services", _, "healthcheck", "test"]
        | ["services", _, "networks", _, "aliases"]
        | ["services", _, "post_start" | "pre_stop"] => true,
        // Options belong to one driver.
        ["services", _, "logging"] => {
            over.text_at("driver").is_some_and(|driver| base.text_at("driver") != Some(driver))
        }
        _ => false,
    }
}

/// The part of a list item that identifies it. A later item replaces an earlier one with the same identity.
fn identity(path: &[&str]) -> fn(&Node) -> String {
    match path {
        ["services", _, "ports"] => |item| match item.text_at("published") {
            Some(published) => words(item, &["host_ip", "protocol"], published),
            None => words(item, &["host_ip", "protocol", "target"], "open"),
        },
        ["services", _, "volumes"] => |item| words(item, &["target"], ""),
        ["services", _, "secrets" | "configs"] => |item| words(item, &["source"], ""),
        _ => shown,
    }
}

fn words(item: &Node, keys: &[&str], first: &str) -> String {
    if !matches!(item.kind, Kind::Mapping(_)) {
        return shown(item);
    }
    keys.iter().fold(first.to_owned(), |all, key| format!("{all}\n{}", item.text_at(key).unwrap_or_default()))
}

/// The value as text, without its position.
fn shown(node: &Node) -> String {
    match &node.kind {
        Kind::Scalar(scalar) => scalar.text.clone(),
        // Lengths keep the parts apart. Quotes would not do: their escapes double with each level of nesting.
        Kind::Sequence(items) => {
            format!("[{}]", items.iter().map(|item| sized(&shown(item))).collect::<String>())
        }
        Kind::Mapping(entries) => {
            let entry = |entry: &Entry| sized(&entry.key) + &sized(&shown(&entry.value));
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
        overlay(&mut tree, parse(over, 1).unwrap());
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
