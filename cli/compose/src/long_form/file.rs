//! Expands the short forms of a whole file.

use super::Spelling;
use super::lists::{joined, list, named, pairs};
use super::mount::mounts;
use super::port::ports;
use super::variables::variables;
use crate::problem::Findings;
use crate::yaml::{Entry, Kind, Node, join};

/// Expands all short forms of a file.
pub(crate) fn spell_out(root: &mut Node, spelling: Spelling<'_>, out: &mut Findings) {
    for section in root.entries_mut() {
        for entry in section.value.entries_mut() {
            let path = join(&section.key, &entry.key);
            if out.over_budget.is_some() {
                return;
            }
            match section.key.as_str() {
                "services" => service(&mut entry.value, spelling, &path, out),
                "networks" | "volumes" | "secrets" | "configs" => declared(&mut entry.value, spelling),
                _ => {}
            }
        }
    }
}

fn service(node: &mut Node, spelling: Spelling<'_>, path: &str, out: &mut Findings) {
    for Entry { key, value, .. } in node.entries_mut() {
        let path = join(path, key);
        match key.as_str() {
            "ports" => ports(value, spelling, &path, out),
            "volumes" => mounts(value, spelling, &path, out),
            "environment" | "labels" | "sysctls" => pairs(value),
            "dns" | "dns_search" | "dns_opt" | "tmpfs" => list(value),
            "extra_hosts" => joined(value),
            "networks" => named(value, |item| Node::plain(item.at, "null")),
            "depends_on" => named(value, |item| {
                Node::mapping(item.at, [("condition", Node::text(item.at, "service_started"))])
            }),
            "secrets" | "configs" => contents(value),
            "logging" => inner(value, "options"),
            "build" => build(value, spelling),
            "deploy" => inner(value, "labels"),
            _ => {}
        }
    }
    variables(node, spelling, path, out);
    out.is_within_budget(node.at, path);
}

/// Expands `PATH` to `{context: PATH}`, and makes the path absolute.
fn build(node: &mut Node, spelling: Spelling<'_>) {
    if node.scalar().is_some() && !node.is_null() {
        *node = Node::mapping(node.at, [("context", node.clone())]);
    }
    for Entry { key, value, .. } in node.entries_mut() {
        match key.as_str() {
            "args" | "labels" => pairs(value),
            "extra_hosts" => joined(value),
            "secrets" => contents(value),
            "context" => {
                if let Kind::Scalar(context) = &mut value.kind
                    && !context.is_null()
                    && !context.text.contains("://")
                    && !spelling.is_open(&context.text)
                {
                    context.text = spelling.caller.absolute(&context.text);
                }
            }
            _ => {}
        }
    }
}

/// Expands `name` to `{source: name}`.
fn contents(node: &mut Node) {
    let Kind::Sequence(items) = &mut node.kind else { return };
    for item in items {
        if item.scalar().is_some() {
            *item = Node::mapping(item.at, [("source", item.clone())]);
        }
    }
}

fn inner(node: &mut Node, key: &str) {
    let entries = node.entries_mut().iter_mut();
    entries.filter(|entry| entry.key == key).for_each(|entry| pairs(&mut entry.value));
}

/// Expands a top-level network, volume, secret or config.
fn declared(node: &mut Node, spelling: Spelling<'_>) {
    let Kind::Mapping(entries) = &mut node.kind else { return };
    let mut name = None;
    for entry in entries.iter_mut() {
        match entry.key.as_str() {
            "labels" | "driver_opts" => pairs(&mut entry.value),
            "external" if matches!(entry.value.kind, Kind::Mapping(_)) => {
                name = entry.value.entry("name").cloned();
                entry.value = Node::plain(entry.value.at, "true");
            }
            "file" => {
                if let Kind::Scalar(file) = &mut entry.value.kind
                    && !file.is_null()
                    && !spelling.is_open(&file.text)
                {
                    file.text = spelling.caller.absolute(&file.text);
                }
            }
            _ => {}
        }
    }
    if !entries.iter().any(|entry| entry.key == "name") {
        entries.extend(name);
    }
}
