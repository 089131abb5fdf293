//! Expands YAML merge keys (`<<`).

use std::collections::BTreeSet;

use super::{MappingEntry, Node, NodeKind, Tag};
use crate::problem::Diagnostic;

/// Adds the entries of the mappings that merge keys name. The mapping's own entries take precedence.
pub(super) fn merge(entries: &mut Vec<MappingEntry>, values: Vec<Node>, diagnostics: &mut Vec<Diagnostic>) {
    if values.is_empty() {
        return;
    }
    let mut seen: BTreeSet<String> = entries.iter().map(|entry| entry.key.clone()).collect();
    for value in values {
        let sources = match value.kind {
            NodeKind::Sequence(items) => items,
            kind => vec![Node { kind, ..value }],
        };
        for source in sources {
            if matches!(source.tag, Some(Tag::Reset | Tag::Override)) {
                let message =
                    "a mapping with a tag cannot be merged: put the tag on the mapping that has '<<'";
                diagnostics.push(Diagnostic::new(source.at, "<<", message));
            }
            let NodeKind::Mapping(merged) = source.kind else {
                let message = format!("only mappings can be merged, this is {}", source.what());
                diagnostics.push(Diagnostic::new(source.at, "<<", message));
                continue;
            };
            for new in merged {
                if seen.insert(new.key.clone()) {
                    entries.push(new);
                }
            }
        }
    }
}
