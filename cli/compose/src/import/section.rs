//! Builds the mappings and lists of a stack file.

use std::collections::BTreeMap;

use crate::problem::Position;
use crate::yaml::{MappingEntry, Node, NodeKind};

/// A mapping that is being written. Values that are missing or empty get no key.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Section(Vec<MappingEntry>);

impl Section {
    pub(super) fn put(&mut self, key: &str, value: impl IntoYaml) {
        if let Some(value) = value.into_yaml() {
            self.0.push(MappingEntry { key: key.to_owned(), at: Position::default(), value });
        }
    }

    /// Adds a key also if its value is empty, as for a volume without settings.
    pub(super) fn put_always(&mut self, key: &str, value: impl IntoYaml) {
        let value = value.into_yaml().unwrap_or_else(|| plain("null"));
        self.0.push(MappingEntry { key: key.to_owned(), at: Position::default(), value });
    }

    pub(super) fn has(&self, key: &str) -> bool {
        self.0.iter().any(|entry| entry.key == key)
    }

    /// Like `put`, for a key with dots between its levels.
    pub(super) fn put_at(&mut self, path: &str, value: impl IntoYaml) {
        let Some((key, below)) = path.split_once('.') else { return self.put(path, value) };
        let index = self.0.iter().position(|entry| entry.key == key).unwrap_or(self.0.len());
        let mut inner = self.take(key).map(Self::from).unwrap_or_default();
        inner.put_at(below, value);
        if let Some(value) = inner.into_yaml() {
            self.0.insert(index, MappingEntry { key: key.to_owned(), at: Position::default(), value });
        }
    }

    pub(super) fn take(&mut self, key: &str) -> Option<Node> {
        let index = self.0.iter().position(|entry| entry.key == key)?;
        Some(self.0.remove(index).value)
    }

    /// Removes a key if its value, or every value in its mapping, is one of these defaults.
    pub(super) fn remove_if_default(&mut self, key: &str, defaults: &[(&str, &str)]) {
        let is_default = |entry: &MappingEntry| {
            entry.value.scalar().is_some_and(|scalar| defaults.contains(&(&entry.key, &scalar.text)))
        };
        self.0.retain(|entry| match &entry.value.kind {
            _ if entry.key != key => true,
            NodeKind::Mapping(inner) => !inner.iter().all(is_default),
            _ => !is_default(entry),
        });
    }

    /// Whether it has only this key, without a value.
    pub(super) fn is_only(&self, key: &str) -> bool {
        matches!(self.0.as_slice(), [entry] if entry.key == key && entry.value.is_null())
    }

    /// This mapping without a key, if that has no value.
    pub(super) fn without_empty(mut self, key: &str) -> Self {
        self.0.retain(|entry| entry.key != key || !entry.value.is_null());
        self
    }

    pub(super) fn into_node(self) -> Node {
        Node::new(Position::default(), NodeKind::Mapping(self.0))
    }
}

impl From<Node> for Section {
    /// The entries of a mapping; none for other values.
    fn from(node: Node) -> Self {
        if let NodeKind::Mapping(entries) = node.kind { Self(entries) } else { Self::default() }
    }
}

/// A value that can be written in a stack file.
pub(super) trait IntoYaml {
    /// Its node; none if it is missing or empty.
    fn into_yaml(self) -> Option<Node>;
}

impl IntoYaml for Node {
    fn into_yaml(self) -> Option<Node> {
        Some(self)
    }
}

impl IntoYaml for Section {
    fn into_yaml(self) -> Option<Node> {
        (!self.0.is_empty()).then(|| self.into_node())
    }
}

impl IntoYaml for bool {
    /// False is the default everywhere.
    fn into_yaml(self) -> Option<Node> {
        self.then(|| plain("true"))
    }
}

impl IntoYaml for i64 {
    fn into_yaml(self) -> Option<Node> {
        Some(plain(self.to_string()))
    }
}

impl IntoYaml for f64 {
    fn into_yaml(self) -> Option<Node> {
        Some(plain(self.to_string()))
    }
}

impl IntoYaml for &str {
    fn into_yaml(self) -> Option<Node> {
        Some(Node::text(Position::default(), self))
    }
}

impl IntoYaml for String {
    fn into_yaml(self) -> Option<Node> {
        self.as_str().into_yaml()
    }
}

impl<T: IntoYaml> IntoYaml for Option<T> {
    fn into_yaml(self) -> Option<Node> {
        self?.into_yaml()
    }
}

impl<T: IntoYaml> IntoYaml for Vec<T> {
    fn into_yaml(self) -> Option<Node> {
        let items: Vec<Node> = self.into_iter().filter_map(IntoYaml::into_yaml).collect();
        (!items.is_empty()).then(|| Node::new(Position::default(), NodeKind::Sequence(items)))
    }
}

impl<T: IntoYaml> IntoYaml for BTreeMap<String, T> {
    fn into_yaml(self) -> Option<Node> {
        let mut section = Section::default();
        self.into_iter().for_each(|(key, value)| section.put_always(&key, value));
        section.into_yaml()
    }
}

/// A number or boolean without quotes.
pub(super) fn plain(text: impl Into<String>) -> Node {
    Node::plain(Position::default(), text)
}

/// Mode bits as people write them, e.g. `0440`.
pub(super) fn mode(bits: i64) -> Node {
    plain(format!("0{bits:o}"))
}

/// Billionths of a CPU as a decimal number, e.g. `0.5`.
pub(super) fn cpus(nanos: i64) -> String {
    let text = format!("{}.{:09}", nanos / 1_000_000_000, nanos % 1_000_000_000);
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}
