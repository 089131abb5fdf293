//! Expands lists and mappings that can be written in several ways.

use std::collections::BTreeSet;

use crate::yaml::{MappingEntry, Node, NodeKind, Scalar};

/// Expands `[A=1, B]` to `{A: "1", B: null}`, and converts all values to texts.
pub(super) fn pairs(node: &mut Node) {
    if let NodeKind::Sequence(items) = &node.kind {
        let Some(entries) = items.iter().map(pair).collect::<Option<Vec<MappingEntry>>>() else { return };
        node.kind = NodeKind::Mapping(last_of_each(entries));
    }
    for entry in node.entries_mut() {
        if let NodeKind::Scalar(scalar) = &mut entry.value.kind
            && !scalar.is_null()
        {
            text_of(scalar);
        }
    }
}

/// Keeps only the last entry with each key.
fn last_of_each(mut entries: Vec<MappingEntry>) -> Vec<MappingEntry> {
    let mut seen = BTreeSet::new();
    entries.reverse();
    entries.retain(|entry| seen.insert(entry.key.clone()));
    entries.reverse();
    entries
}

fn pair(item: &Node) -> Option<MappingEntry> {
    let text = &item.scalar()?.text;
    let (key, value) = match text.split_once('=') {
        Some((key, value)) => (key, Node::text(item.at, value)),
        None => (text.as_str(), Node::plain(item.at, "null")),
    };
    Some(MappingEntry { key: key.to_owned(), at: item.at, value })
}

fn text_of(scalar: &mut Scalar) {
    if scalar.is_bool() {
        scalar.text.make_ascii_lowercase();
    }
    scalar.plain = false;
}

/// Expands `a` to `[a]`.
pub(super) fn list(node: &mut Node) {
    if node.scalar().is_some() {
        node.kind = NodeKind::Sequence(vec![node.clone()]);
    }
}

/// Expands `[a, b]` to `{a: VALUE, b: VALUE}`.
pub(super) fn named(node: &mut Node, value: impl Fn(&Node) -> Node) {
    if let NodeKind::Sequence(items) = &node.kind {
        let entry = |item: &Node| {
            let key = item.scalar()?.text.clone();
            Some(MappingEntry { key, at: item.at, value: value(item) })
        };
        if let Some(entries) = items.iter().map(entry).collect() {
            node.kind = NodeKind::Mapping(entries);
        }
    }
}

/// Converts `{a: b}`, `{a: [b]}` and `["a=b"]` to `["a:b"]`.
pub(super) fn joined(node: &mut Node) {
    match &mut node.kind {
        NodeKind::Mapping(entries) => {
            let mut items = Vec::new();
            for MappingEntry { key, at, value } in entries.iter() {
                let values =
                    if value.items().is_empty() { std::slice::from_ref(value) } else { value.items() };
                for value in values {
                    // A host name has at most 253 bytes. A longer key must not be copied for each address.
                    let Some(value) = value.scalar().filter(|_| values.len() == 1 || key.len() <= 253) else {
                        return;
                    };
                    items.push(Node::text(*at, format!("{key}:{}", value.text)));
                }
            }
            node.kind = NodeKind::Sequence(items);
        }
        NodeKind::Sequence(items) => {
            for item in items {
                if let NodeKind::Scalar(scalar) = &mut item.kind
                    && let Some((name, value)) = scalar.text.split_once('=')
                {
                    scalar.text = format!("{name}:{value}");
                }
            }
        }
        NodeKind::Scalar(_) => {}
    }
}
