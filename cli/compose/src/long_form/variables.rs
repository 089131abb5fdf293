//! Expands `environment` and `env_file`.

use super::LoadOptions;
use super::lists::{list, pairs};
use crate::caller::Dialect;
use crate::yaml::{Node, NodeKind};

/// Expands `environment`, and fills in values from the caller.
pub(super) fn environment(node: &mut Node, options: LoadOptions<'_>) {
    pairs(node);
    for variable in node.entries_mut() {
        if let Some(value) = inherited(&variable.key, &variable.value, options) {
            variable.value = value;
        }
    }
}

/// The caller's value for a variable that has none. For `docker stack deploy`, an empty value is none, too.
pub(crate) fn inherited(name: &str, value: &Node, options: LoadOptions<'_>) -> Option<Node> {
    let is_open = match value.scalar() {
        Some(scalar) => scalar.text.is_empty() && options.caller.dialect == Dialect::Stack,
        None => value.is_null(),
    };
    let found = if is_open { (options.caller.variable)(name) } else { None };
    Some(Node::text(value.at, options.literal(&found?)))
}

/// Expands `env_file` to a list of mappings with absolute paths.
pub(super) fn env_files(node: &mut Node, options: LoadOptions<'_>) {
    if matches!(node.kind, NodeKind::Mapping(_)) {
        node.kind = NodeKind::Sequence(vec![node.clone()]);
    }
    list(node);
    let NodeKind::Sequence(items) = &mut node.kind else { return };
    for item in items {
        if item.scalar().is_some() {
            *item = Node::mapping(item.at, [("path", item.clone())]);
        }
        options.make_absolute(item.get_mut("path"));
    }
}
