//! Expands `environment` and `env_file`.

use super::Spelling;
use super::lists::{list, pairs};
use crate::caller::Dialect;
use crate::yaml::{Kind, Node};

/// Expands `environment`, and fills in values from the caller.
pub(super) fn environment(node: &mut Node, spelling: Spelling<'_>) {
    pairs(node);
    for variable in node.entries_mut() {
        if let Some(value) = inherited(&variable.key, &variable.value, spelling) {
            variable.value = value;
        }
    }
}

/// The caller's value for a variable that has none. For `docker stack deploy`, an empty value is none, too.
pub(crate) fn inherited(name: &str, value: &Node, spelling: Spelling<'_>) -> Option<Node> {
    let is_open = match value.scalar() {
        Some(scalar) => scalar.text.is_empty() && spelling.caller.dialect == Dialect::Stack,
        None => value.is_null(),
    };
    let found = if is_open { (spelling.caller.variable)(name) } else { None };
    Some(Node::text(value.at, spelling.literal(&found?)))
}

/// Expands `env_file` to a list of mappings with absolute paths.
pub(super) fn env_files(node: &mut Node, spelling: Spelling<'_>) {
    if matches!(node.kind, Kind::Mapping(_)) {
        node.kind = Kind::Sequence(vec![node.clone()]);
    }
    list(node);
    let Kind::Sequence(items) = &mut node.kind else { return };
    for item in items {
        if item.scalar().is_some() {
            *item = Node::mapping(item.at, [("path", item.clone())]);
        }
        spelling.make_absolute(item.get_mut("path"));
    }
}
