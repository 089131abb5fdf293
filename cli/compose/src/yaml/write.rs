//! Writes a tree as YAML. serde_yaml does not fit: it leaves `yes`, `on` and `22:22` without quotes, which readers of
//! YAML 1.1 take for booleans and numbers, and it cannot write a mode as `0440`.

use super::{Node, NodeKind, Scalar};

/// YAML finds a key by its colon only within 1,024 characters. A longer key needs a `?` before it.
const IMPLICIT_KEY_BYTES: usize = 1000;

/// Writes a tree as YAML that gives the same tree when read, in any version of YAML.
pub(crate) fn write(root: &Node) -> String {
    let mut out = String::new();
    if root.is_null() {
        return out;
    }
    value(root, 0, ValueStart::Line, &mut out);
    out
}

/// Where a value starts.
#[derive(Clone, Copy, PartialEq)]
enum ValueStart {
    /// At the start of a line.
    Line,
    /// After a key and its colon.
    Key,
    /// After the dash of a list item.
    Dash,
}

fn value(node: &Node, depth: usize, start: ValueStart, out: &mut String) {
    let blank = if start == ValueStart::Key { " " } else { "" };
    match &node.kind {
        NodeKind::Scalar(scalar) => out.push_str(&format!("{blank}{}\n", word(scalar))),
        NodeKind::Sequence(items) if items.is_empty() => out.push_str(&format!("{blank}[]\n")),
        NodeKind::Mapping(entries) if entries.is_empty() => out.push_str(&format!("{blank}{{}}\n")),
        NodeKind::Sequence(items) => {
            for (index, item) in items.iter().enumerate() {
                begin(index, depth, start, out);
                out.push_str("- ");
                value(item, depth + 1, ValueStart::Dash, out);
            }
        }
        NodeKind::Mapping(entries) => {
            for (index, entry) in entries.iter().enumerate() {
                begin(index, depth, start, out);
                let key = quoted_if_needed(&entry.key);
                if key.len() < IMPLICIT_KEY_BYTES {
                    out.push_str(&format!("{key}:"));
                } else {
                    out.push_str(&format!("? {key}\n{}:", "  ".repeat(depth)));
                }
                value(&entry.value, depth + 1, ValueStart::Key, out);
            }
        }
    }
}

/// Starts a new line, unless the first line of the value has already begun.
fn begin(index: usize, depth: usize, start: ValueStart, out: &mut String) {
    if index == 0 && start == ValueStart::Key {
        out.push('\n');
    }
    if index != 0 || start != ValueStart::Dash {
        out.push_str(&"  ".repeat(depth));
    }
}

fn word(scalar: &Scalar) -> String {
    if scalar.is_null() {
        "null".to_owned()
    } else if scalar.is_bool() || scalar.is_number() || scalar.integer().is_some() {
        scalar.text.clone()
    } else {
        quoted_if_needed(&scalar.text)
    }
}

/// Writes a text without quotes only if no YAML version could read it as something else. Words like `yes` and
/// texts that start like a number are quoted.
fn quoted_if_needed(text: &str) -> String {
    let first = text.chars().next().is_some_and(|c| c.is_ascii_alphabetic() || c == '/' || c == '_');
    let inner = |c: char| c.is_ascii_alphanumeric() || "_-./@:+=, ()".contains(c);
    let special = ["true", "false", "yes", "no", "on", "off", "y", "n", "null"];
    let colon = text.contains(": ") || text.ends_with([':', ' ']);
    if first && !colon && text.chars().all(inner) && !special.contains(&text.to_ascii_lowercase().as_str()) {
        return text.to_owned();
    }
    let mut out = String::from("\"");
    for character in text.chars() {
        match character {
            '"' => out.push_str("\\\""),
            '\\' => out.push_str("\\\\"),
            '\n' => out.push_str("\\n"),
            '\t' => out.push_str("\\t"),
            other if other.is_control() || matches!(other, '\u{2028}' | '\u{2029}' | '\u{feff}') => {
                out.push_str(&format!("\\u{:04x}", u32::from(other)));
            }
            other => out.push(other),
        }
    }
    out.push('"');
    out
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::problem::Position;
    use crate::yaml::{MappingEntry, parse};

    fn tree() -> impl Strategy<Value = Node> {
        let at = Position::default();
        let leaf = prop_oneof![
            "[ -~]{0,12}".prop_map(move |text| Node::text(at, text)),
            ".{0,6}".prop_map(move |text| Node::text(at, text.replace('\0', ""))),
            Just(Node::plain(at, "null")),
            Just(Node::plain(at, "true")),
            Just(Node::plain(at, "-0.5")),
        ];
        leaf.prop_recursive(4, 24, 4, move |inner| {
            let keyed = prop::collection::btree_map("[a-z0-9 :#-]{1,5}", inner.clone(), 0..4);
            let entry = move |(key, value)| MappingEntry { key, at, value };
            prop_oneof![
                prop::collection::vec(inner, 0..4)
                    .prop_map(move |items| Node::new(at, NodeKind::Sequence(items))),
                keyed.prop_map(move |all| {
                    let entries = all.into_iter().map(entry).collect();
                    Node::new(at, NodeKind::Mapping(entries))
                }),
            ]
        })
    }

    /// The tree as text without positions, for comparison. Quoted and plain values stay distinguishable.
    fn shown(node: &Node) -> String {
        match &node.kind {
            NodeKind::Scalar(scalar) if scalar.is_null() => "~".into(),
            NodeKind::Scalar(scalar) => {
                format!("{:?}{}", scalar.text, scalar.is_bool() || scalar.is_number())
            }
            NodeKind::Sequence(items) => format!("{:?}", items.iter().map(shown).collect::<Vec<_>>()),
            NodeKind::Mapping(entries) => {
                let all = entries.iter().map(|entry| format!("{:?}={}", entry.key, shown(&entry.value)));
                format!("{{{}}}", all.collect::<Vec<_>>().join(";"))
            }
        }
    }

    #[test]
    fn a_key_that_grows_long_when_it_is_quoted_reads_back() {
        let at = Position::default();
        let mapping = |keys: &[&str], value: &Node| {
            let entry = |key: &&str| MappingEntry { key: (*key).to_owned(), at, value: value.clone() };
            Node::new(at, NodeKind::Mapping(keys.iter().map(entry).collect()))
        };
        for length in [166, 167, 171, 400] {
            let key = "\u{1}".repeat(length);
            let inner = mapping(&[&key, "b"], &Node::text(at, "text"));
            let root =
                mapping(&["a", &key], &Node::new(at, NodeKind::Sequence(vec![mapping(&[&key], &inner)])));
            assert_eq!(shown(&parse(&write(&root), 0).unwrap()), shown(&root));
        }
    }

    proptest! {
        #[test]
        fn what_is_written_reads_back(root in tree()) {
            let text = write(&root);
            let back = parse(&text, 0).unwrap_or_else(|error| panic!("{error:?} in\n{text}"));
            prop_assert_eq!(shown(&back), shown(&root), "{}", text);
        }
    }
}
