//! Expands the short forms of a whole file.

use super::LoadOptions;
use super::lists::{joined, list, named, pairs};
use super::mount::mounts;
use super::port::ports;
use super::variables::{env_files, environment};
use crate::caller::Dialect;
use crate::problem::Diagnostics;
use crate::words::is_remote;
use crate::yaml::{MappingEntry, Node, NodeKind, join};

/// Expands all short forms of a file.
pub(crate) fn expand_short_forms(root: &mut Node, options: LoadOptions<'_>, out: &mut Diagnostics) {
    for section in root.entries_mut() {
        for entry in section.value.entries_mut() {
            let path = join(&section.key, &entry.key);
            if out.over_budget.is_some() {
                return;
            }
            match section.key.as_str() {
                "services" => service(&mut entry.value, options, &path, out),
                "networks" | "volumes" | "secrets" | "configs" => declared(&mut entry.value, options),
                _ => {}
            }
        }
    }
}

fn service(node: &mut Node, options: LoadOptions<'_>, path: &str, out: &mut Diagnostics) {
    for MappingEntry { key, value, .. } in node.entries_mut() {
        let path = join(path, key);
        match key.as_str() {
            "ports" => ports(value, options, &path, out),
            "volumes" => mounts(value, options, &path, out),
            "environment" => environment(value, options),
            "env_file" => env_files(value, options),
            "labels" | "sysctls" => pairs(value),
            "dns" => servers(value),
            "dns_search" | "dns_opt" | "tmpfs" => list(value),
            "extra_hosts" => joined(value),
            "networks" => named(value, |item| Node::plain(item.at, "null")),
            "depends_on" => named(value, |item| {
                Node::mapping(item.at, [("condition", Node::text(item.at, "service_started"))])
            }),
            "secrets" | "configs" => contents(value),
            "logging" => inner(value, "options"),
            "build" => build(value, options),
            "deploy" => inner(value, "labels"),
            _ => {}
        }
    }
    out.is_within_budget(node.at, path);
}

/// Expands `dns`. An empty address, as from a variable that is not set, is left out.
fn servers(node: &mut Node) {
    list(node);
    if let NodeKind::Sequence(items) = &mut node.kind {
        items.retain(|item| item.scalar().is_none_or(|address| !address.text.is_empty()));
    }
}

/// Expands `PATH` to `{context: PATH}`, and makes the path absolute.
fn build(node: &mut Node, options: LoadOptions<'_>) {
    if node.scalar().is_some() && !node.is_null() {
        *node = Node::mapping(node.at, [("context", node.clone())]);
    }
    for MappingEntry { key, value, .. } in node.entries_mut() {
        match key.as_str() {
            "args" | "labels" | "ssh" => pairs(value),
            "additional_contexts" => {
                pairs(value);
                for MappingEntry { value, .. } in value.entries_mut() {
                    if value.scalar().is_some_and(|source| !source.text.contains(':')) {
                        options.make_absolute(Some(value));
                    }
                }
            }
            "extra_hosts" => joined(value),
            "secrets" => contents(value),
            "context" if value.scalar().is_some_and(|context| !is_remote(&context.text)) => {
                options.make_absolute(Some(value));
            }
            _ => {}
        }
    }
}

/// Expands `name` to `{source: name}`.
fn contents(node: &mut Node) {
    let NodeKind::Sequence(items) = &mut node.kind else { return };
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
fn declared(node: &mut Node, options: LoadOptions<'_>) {
    let NodeKind::Mapping(entries) = &mut node.kind else { return };
    let mut name = None;
    for entry in entries.iter_mut() {
        match entry.key.as_str() {
            "labels" | "driver_opts" => pairs(&mut entry.value),
            "external" if matches!(entry.value.kind, NodeKind::Mapping(_)) => {
                name = entry.value.entry("name").cloned();
                entry.value = Node::plain(entry.value.at, "true");
            }
            "file" => options.make_absolute(Some(&mut entry.value)),
            _ => {}
        }
    }
    if !entries.iter().any(|entry| entry.key == "name") {
        entries.extend(name);
    }
    // A volume of this kind is a directory of the node.
    let is_local =
        options.caller.dialect == Dialect::Compose && matches!(node.text_at("driver"), None | Some("local"));
    if let Some(driver) = node.get_mut("driver_opts").filter(|_| is_local)
        && driver.text_at("o") == Some("bind")
    {
        options.make_absolute(driver.get_mut("device"));
    }
}
