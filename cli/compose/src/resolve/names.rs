//! Writes out the names that a stack's name implies.

use crate::caller::Caller;
use crate::yaml::{MappingEntry, Node, NodeKind};

/// Sets `name` of the file, and of its networks, volumes, secrets and configs.
pub(crate) fn add_names(root: &mut Node, caller: Caller<'_>) {
    for section in ["networks", "volumes", "secrets", "configs"] {
        for MappingEntry { key, at, value } in root.section_mut(section) {
            let is_external = value.text_at("external") == Some("true");
            let name = if is_external { key.clone() } else { caller.full_name(key) };
            if value.text_at("name") == Some("") {
                value.take("name");
            }
            value.get_or_insert("name", Node::text(*at, name));
        }
    }
    root.take("name");
    if let NodeKind::Mapping(entries) = &mut root.kind {
        entries.insert(
            0,
            MappingEntry { key: "name".to_owned(), at: root.at, value: Node::text(root.at, caller.project) },
        );
    }
}
