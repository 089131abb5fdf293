//! The nodes of a YAML tree.

use super::Tag;
use crate::problem::Position;

/// A value with its position.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Node {
    /// Where the value starts.
    pub(crate) at: Position,
    pub(crate) kind: NodeKind,
    pub(crate) tag: Option<Tag>,
}

/// The content of a value.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum NodeKind {
    Scalar(Scalar),
    Sequence(Vec<Node>),
    Mapping(Vec<MappingEntry>),
}

/// A text. Without quotes it may also be a number, a boolean or null.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Scalar {
    pub(crate) text: String,
    /// Whether it was written without quotes and contained no variables.
    pub(crate) plain: bool,
}

/// A key and its value.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct MappingEntry {
    pub(crate) key: String,
    /// Where the key starts.
    pub(crate) at: Position,
    pub(crate) value: Node,
}

impl Scalar {
    /// Whether it is null.
    pub(crate) fn is_null(&self) -> bool {
        self.plain && matches!(self.text.as_str(), "" | "~" | "null" | "Null" | "NULL")
    }

    /// Whether it is an unquoted boolean of YAML 1.2.
    pub(crate) fn is_bool(&self) -> bool {
        self.plain && matches!(self.text.as_str(), "true" | "True" | "TRUE" | "false" | "False" | "FALSE")
    }

    /// The value of an unquoted whole number, as Docker's client reads it: `0x1F`, `0o17`, `017` (which is
    /// 15), `0b11` and `1_000` are numbers, but `60:60` is a text.
    pub(crate) fn integer(&self) -> Option<i64> {
        let text = Some(self.text.replace('_', "")).filter(|_| self.plain)?;
        let (sign, digits) = match text.strip_prefix('-') {
            Some(digits) => ("-", digits),
            None => ("", text.strip_prefix('+').unwrap_or(&text)),
        };
        if !self.text.trim_start_matches(['-', '+']).starts_with(|c: char| c.is_ascii_digit()) {
            return None;
        }
        let (radix, digits) = match digits.get(..2) {
            Some("0x" | "0X") => (16, digits.get(2..)?),
            Some("0o" | "0O") => (8, digits.get(2..)?),
            Some("0b" | "0B") => (2, digits.get(2..)?),
            Some(two) if two.starts_with('0') => (8, digits),
            _ => (10, digits),
        };
        let all_digits = digits.starts_with(|c: char| c.is_digit(radix));
        i64::from_str_radix(&format!("{sign}{digits}"), radix).ok().filter(|_| all_digits)
    }

    /// The text, with whole numbers converted to decimal.
    pub(crate) fn in_decimal(&self) -> String {
        self.integer().map_or_else(|| self.text.clone(), |number| number.to_string())
    }

    /// Whether it is an unquoted number.
    pub(crate) fn is_number(&self) -> bool {
        let digits = self.text.trim_start_matches(['-', '+']);
        self.plain
            && digits.starts_with(|c: char| c.is_ascii_digit() || c == '.')
            && self.text.parse::<f64>().is_ok()
    }
}

impl Node {
    /// A value without a tag.
    pub(crate) fn new(at: Position, kind: NodeKind) -> Self {
        Self { at, kind, tag: None }
    }

    /// A quoted text, even if it looks like a number.
    pub(crate) fn text(at: Position, text: impl Into<String>) -> Self {
        Self::new(at, NodeKind::Scalar(Scalar { text: text.into(), plain: false }))
    }

    /// An unquoted number, boolean or null.
    pub(crate) fn plain(at: Position, text: impl Into<String>) -> Self {
        Self::new(at, NodeKind::Scalar(Scalar { text: text.into(), plain: true }))
    }

    /// A mapping whose entries all have the same position as itself.
    pub(crate) fn mapping(at: Position, entries: impl IntoIterator<Item = (&'static str, Self)>) -> Self {
        let entries = entries.into_iter().map(|(key, value)| MappingEntry { key: key.to_owned(), at, value });
        Self::new(at, NodeKind::Mapping(entries.collect()))
    }

    pub(crate) fn is_null(&self) -> bool {
        matches!(&self.kind, NodeKind::Scalar(scalar) if scalar.is_null())
    }

    /// Whether it is null, or an empty list or mapping.
    pub(crate) fn is_empty(&self) -> bool {
        match &self.kind {
            NodeKind::Scalar(scalar) => scalar.is_null(),
            NodeKind::Sequence(items) => items.is_empty(),
            NodeKind::Mapping(entries) => entries.is_empty(),
        }
    }

    /// A description of its type, for messages.
    pub(crate) fn what(&self) -> &'static str {
        match &self.kind {
            NodeKind::Mapping(_) => "a mapping",
            NodeKind::Sequence(_) => "a list",
            NodeKind::Scalar(scalar) if scalar.is_null() => "nothing",
            NodeKind::Scalar(scalar) if scalar.is_bool() => "true or false",
            NodeKind::Scalar(scalar) if scalar.is_number() => "a number",
            NodeKind::Scalar(_) => "a text",
        }
    }

    /// The scalar, if it is one and not null.
    pub(crate) fn scalar(&self) -> Option<&Scalar> {
        match &self.kind {
            NodeKind::Scalar(scalar) if !scalar.is_null() => Some(scalar),
            _ => None,
        }
    }

    /// The items of a list; empty for other values.
    pub(crate) fn items(&self) -> &[Self] {
        if let NodeKind::Sequence(items) = &self.kind { items } else { &[] }
    }

    /// The entry of a mapping with this key, if any.
    pub(crate) fn entry(&self, key: &str) -> Option<&MappingEntry> {
        match &self.kind {
            NodeKind::Mapping(entries) => entries.iter().find(|entry| entry.key == key),
            NodeKind::Scalar(_) | NodeKind::Sequence(_) => None,
        }
    }

    /// The text of a mapping's entry with this key, if any.
    pub(crate) fn text_at(&self, key: &str) -> Option<&str> {
        Some(self.entry(key)?.value.scalar()?.text.as_str())
    }

    /// The value of a mapping's entry with this key, if any.
    pub(crate) fn get(&self, key: &str) -> Option<&Self> {
        Some(&self.entry(key)?.value)
    }

    /// The same for changes.
    pub(crate) fn get_mut(&mut self, key: &str) -> Option<&mut Self> {
        Some(&mut self.entries_mut().iter_mut().find(|entry| entry.key == key)?.value)
    }

    /// Removes a mapping's entry with this key, and returns it.
    pub(crate) fn take(&mut self, key: &str) -> Option<MappingEntry> {
        let NodeKind::Mapping(entries) = &mut self.kind else { return None };
        let index = entries.iter().position(|entry| entry.key == key)?;
        Some(entries.remove(index))
    }

    /// The value with this key, which is set first if it is missing or null. Null counts as an empty mapping. None if
    /// this is no mapping.
    pub(crate) fn get_or_insert(&mut self, key: &str, value: Self) -> Option<&mut Self> {
        if self.is_null() {
            self.kind = NodeKind::Mapping(Vec::new());
        }
        let NodeKind::Mapping(entries) = &mut self.kind else { return None };
        match entries.iter_mut().find(|entry| entry.key == key) {
            Some(entry) if entry.value.is_null() => entry.value = value,
            Some(_) => {}
            None => entries.push(MappingEntry { key: key.to_owned(), at: value.at, value }),
        }
        self.get_mut(key)
    }

    /// The entries of a mapping; empty for other values.
    pub(crate) fn entries(&self) -> &[MappingEntry] {
        if let NodeKind::Mapping(entries) = &self.kind { entries } else { &[] }
    }

    /// The entries of the mapping with this key, such as the services of a file.
    pub(crate) fn section(&self, key: &str) -> &[MappingEntry] {
        self.get(key).map_or(&[], Self::entries)
    }

    /// The same for changes.
    pub(crate) fn section_mut(&mut self, key: &str) -> &mut [MappingEntry] {
        self.get_mut(key).map(Self::entries_mut).unwrap_or_default()
    }

    /// The items of the list with this key.
    pub(crate) fn list(&self, key: &str) -> &[Self] {
        self.get(key).map_or(&[], Self::items)
    }

    /// The number of values and the bytes of text that a copy takes.
    pub(crate) fn cost(&self) -> (usize, usize) {
        let size = super::build::size(self);
        (size.values, size.bytes)
    }

    /// The entries of a mapping for changes; empty for other values.
    pub(crate) fn entries_mut(&mut self) -> &mut [MappingEntry] {
        if let NodeKind::Mapping(entries) = &mut self.kind { entries } else { &mut [] }
    }

    /// Removes the value at a path as in messages, e.g. `services.web.ports[1]`. Returns false if there is none.
    pub(crate) fn remove(&mut self, path: &str) -> bool {
        match &mut self.kind {
            NodeKind::Mapping(entries) => {
                // A key may contain dots itself.
                let is_next = |entry: &MappingEntry| {
                    path.strip_prefix(&entry.key)
                        .is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
                };
                let Some(at) = entries.iter().position(is_next) else { return false };
                let rest = path.get(entries[at].key.len()..).unwrap_or_default();
                if rest.is_empty() {
                    entries.remove(at);
                    return true;
                }
                entries[at].value.remove(rest.trim_start_matches('.'))
            }
            NodeKind::Sequence(items) => {
                let parts = path.strip_prefix('[').and_then(|path| path.split_once(']'));
                let index = parts.and_then(|(index, _)| index.parse().ok()).filter(|at| *at < items.len());
                let (Some(index), Some((_, rest))) = (index, parts) else { return false };
                if rest.is_empty() {
                    items.remove(index);
                    return true;
                }
                items[index].remove(rest.trim_start_matches('.'))
            }
            NodeKind::Scalar(_) => false,
        }
    }

    /// The position of the last key of a path that exists.
    pub(crate) fn locate(&self, path: &[&str]) -> Position {
        let mut place = self.at;
        let mut node = self;
        for key in path {
            let Some(entry) = node.entry(key) else { break };
            place = entry.at;
            node = &entry.value;
        }
        place
    }
}
