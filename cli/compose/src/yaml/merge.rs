//! Expands YAML merge keys (`<<`).

use std::collections::BTreeSet;

use super::{Entry, Kind, Node, Tag};
use crate::problem::Finding;

/// Adds the entries of the mappings that merge keys name. The mapping's own entries take precedence.
pub(super) fn merge(entries: &mut Vec<Entry>, values: Vec<Node>, findings: &mut Vec<Finding>) {
    if values.is_empty() {
        return;
    }
    let mut seen: BTreeSet<String> = entries.iter().map(|entry| entry.key.clone()).collect();
    for value in values {
        let sources = match value.kind {
            Kind::Sequence(items) => items,
            kind => vec![Node { kind, ..value }],
        };
        for source in sources {
            if matches!(source.tag, Some(Tag::Reset | Tag::Override)) {
                let message =
                    "a mapping with a tag cannot be merged: put the tag on the mapping that has '<<'";
                findings.push(Finding::new(source.at, "<<", message));
            }
            let Kind::Mapping(merged) = source.kind else {
                let message = format!("only mappings can be merged, this is {}", source.what());
                findings.push(Finding::new(source.at, "<<", message));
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
