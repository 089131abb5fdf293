//! Parses YAML into a tree.

use std::collections::BTreeMap;

use saphyr_parser::{Event, Marker, Parser, ScalarStyle, ScanError};
use skep_model::Budget;
use skep_model::limits::{STACK_FILE_BYTES_MAX, STACK_FILE_DEPTH_MAX, STACK_FILE_VALUES_MAX};

use super::merge::merge;
use super::{MappingEntry, Node, NodeKind, Scalar, Tag};
use crate::look_alike::likely_cause;
use crate::problem::{Diagnostic, Position};

/// The length at which a path is cut, in bytes. Every value has a path, so a long key must not be copied into each.
const PATH_BYTES_MAX: usize = 512;

/// Parses the documents of a text, and expands aliases and merges. Empty documents are left out. `file` is the file's
/// index.
///
/// # Errors
/// The first syntax error, or all duplicate keys.
pub(crate) fn documents(text: &str, file: usize, budget: &Budget) -> Result<Vec<Node>, Vec<Diagnostic>> {
    let mut builder = TreeBuilder::new(file, budget);
    if let Err(diagnostic) = builder.run(text) {
        let repaired = super::brackets::with_brackets_indented(text).ok_or_else(|| vec![diagnostic])?;
        builder = TreeBuilder::new(file, budget);
        builder.run(&repaired).map_err(|diagnostic| vec![diagnostic])?;
    }
    builder.documents.retain(|root| !root.is_null());
    if builder.diagnostics.is_empty() { Ok(builder.documents) } else { Err(builder.diagnostics) }
}

/// The last document of a text, or null.
#[cfg(test)]
pub(crate) fn parse(text: &str, file: usize) -> Result<Node, Vec<Diagnostic>> {
    let last = documents(text, file, &Budget::default())?.pop();
    Ok(last.unwrap_or_else(|| Node::plain(Position::default(), "")))
}

/// A list or mapping that is not complete yet.
enum OpenCollection {
    Sequence { anchor: usize, at: Position, tag: Option<Tag>, items: Vec<Node> },
    Mapping(OpenMapping),
}

#[derive(Default)]
struct OpenMapping {
    anchor: usize,
    at: Position,
    tag: Option<Tag>,
    entries: Vec<MappingEntry>,
    seen: BTreeMap<String, Position>,
    key: Option<(Scalar, Position)>,
    /// The values of its merge keys.
    merged: Vec<Node>,
}

/// What a copy of a value costs.
#[derive(Clone, Copy)]
pub(super) struct TreeSize {
    pub(super) values: usize,
    pub(super) bytes: usize,
    /// Levels of lists and mappings.
    depth: usize,
}

struct TreeBuilder<'a> {
    file: usize,
    budget: &'a Budget,
    open: Vec<OpenCollection>,
    documents: Vec<Node>,
    anchors: BTreeMap<usize, (Node, TreeSize)>,
    nodes: usize,
    diagnostics: Vec<Diagnostic>,
}

impl<'a> TreeBuilder<'a> {
    fn new(file: usize, budget: &'a Budget) -> Self {
        let (open, anchors, diagnostics) = Default::default();
        Self { file, budget, open, documents: Vec::new(), anchors, nodes: 0, diagnostics }
    }

    fn run(&mut self, text: &str) -> Result<(), Diagnostic> {
        let start = Position { file: self.file, line: 1, column: 1 };
        if text.len() > STACK_FILE_BYTES_MAX {
            let message = format!("the file has more than {} MiB", STACK_FILE_BYTES_MAX / 1024 / 1024);
            return Err(Diagnostic::new(start, "", message));
        }
        if let Some(offset) = text.find('\0') {
            let line = text.get(..offset).map_or(1, |before| before.matches('\n').count() + 1);
            return Err(Diagnostic::new(Position { line, ..start }, "", "not text: it contains a zero byte"));
        }
        for event in Parser::new_from_str(text) {
            let (event, span) = event.map_err(|error| syntax(text, self.file, &error))?;
            self.take(event, position(self.file, &span.start))?;
        }
        Ok(())
    }

    fn take(&mut self, event: Event<'_>, at: Position) -> Result<(), Diagnostic> {
        match event {
            Event::Scalar(text, style, anchor, tag) => {
                let plain = style == ScalarStyle::Plain && tag.as_deref().is_none_or(Tag::keeps_type);
                let kind = NodeKind::Scalar(Scalar { text: text.into_owned(), plain });
                self.close(Node { at, kind, tag: tag.as_deref().and_then(Tag::of) }, anchor, 1)
            }
            Event::SequenceStart(anchor, tag) => {
                let tag = tag.as_deref().and_then(Tag::of);
                self.push(OpenCollection::Sequence { anchor, at, tag, items: Vec::new() }, at)
            }
            Event::MappingStart(anchor, tag) => {
                let tag = tag.as_deref().and_then(Tag::of);
                self.push(
                    OpenCollection::Mapping(OpenMapping { anchor, at, tag, ..OpenMapping::default() }),
                    at,
                )
            }
            Event::SequenceEnd | Event::MappingEnd => self.end(),
            Event::Alias(anchor) => self.alias(anchor, at),
            _ => Ok(()),
        }
    }

    fn push(&mut self, open: OpenCollection, at: Position) -> Result<(), Diagnostic> {
        if matches!(self.open.last(), Some(OpenCollection::Mapping(mapping)) if mapping.key.is_none()) {
            return Err(Diagnostic::new(at, &self.path(), "a key must be a string, not a list or mapping"));
        }
        if self.open.len() >= STACK_FILE_DEPTH_MAX {
            return Err(too_deep(at));
        }
        self.open.push(open);
        Ok(())
    }

    fn end(&mut self) -> Result<(), Diagnostic> {
        match self.open.pop() {
            Some(OpenCollection::Sequence { anchor, at, tag, items }) => {
                self.close(Node { at, kind: NodeKind::Sequence(items), tag }, anchor, 1)
            }
            Some(OpenCollection::Mapping(OpenMapping { anchor, at, tag, mut entries, merged, .. })) => {
                merge(&mut entries, merged, &mut self.diagnostics);
                self.close(Node { at, kind: NodeKind::Mapping(entries), tag }, anchor, 1)
            }
            None => Ok(()),
        }
    }

    fn alias(&mut self, anchor: usize, at: Position) -> Result<(), Diagnostic> {
        let Some((node, size)) = self.anchors.get(&anchor) else {
            return Err(Diagnostic::new(at, &self.path(), "an anchor cannot be used inside itself"));
        };
        if self.open.len() + size.depth > STACK_FILE_DEPTH_MAX {
            return Err(too_deep(at));
        }
        // The copies keep the positions of the anchor, because that is where a mistake has to be fixed.
        let (node, values) = (self.copy(node, *size, at)?, size.values);
        self.close(node, 0, values)
    }

    /// Copies a value, if the limits allow it.
    fn copy(&self, node: &Node, size: TreeSize, at: Position) -> Result<Node, Diagnostic> {
        if self.nodes + size.values > STACK_FILE_VALUES_MAX {
            return Err(Diagnostic::new(at, &self.path(), too_large()));
        }
        let spent = self.budget.spend(size.values, size.bytes);
        spent.map_err(|over| Diagnostic::new(at, &self.path(), format!("the stack {over}")))?;
        Ok(node.clone())
    }

    /// Adds a complete value to the list or mapping that contains it. `added` is the number of new values in
    /// it.
    fn close(&mut self, node: Node, anchor: usize, added: usize) -> Result<(), Diagnostic> {
        self.nodes += added;
        if self.nodes > STACK_FILE_VALUES_MAX {
            return Err(Diagnostic::new(node.at, "", too_large()));
        }
        if anchor != 0 {
            let size = size(&node);
            self.anchors.insert(anchor, (self.copy(&node, size, node.at)?, size));
            self.nodes += size.values;
        }
        match self.open.last_mut() {
            None => self.documents.push(node),
            Some(OpenCollection::Sequence { items, .. }) => items.push(node),
            Some(OpenCollection::Mapping(mapping)) => match mapping.key.take() {
                Some((key, _)) if is_merge(&key, &node) => mapping.merged.push(node),
                Some((key, at)) => mapping.entries.push(MappingEntry { key: key.text, at, value: node }),
                None => return self.start_entry(node),
            },
        }
        Ok(())
    }

    /// Starts an entry of the innermost mapping with this key. A duplicate key is reported, but parsing continues.
    fn start_entry(&mut self, key: Node) -> Result<(), Diagnostic> {
        let NodeKind::Scalar(scalar) = key.kind else {
            return Err(Diagnostic::new(key.at, &self.path(), "a key must be a string"));
        };
        if matches!(key.tag, Some(Tag::Reset | Tag::Override)) {
            return Err(Diagnostic::new(
                key.at,
                &self.path(),
                "a key cannot have this tag: put it after the colon",
            ));
        }
        let Some(OpenCollection::Mapping(mapping)) = self.open.last_mut() else { return Ok(()) };
        let first = mapping.seen.get(&scalar.text).copied().filter(|_| scalar.text != "<<");
        mapping.seen.entry(scalar.text.clone()).or_insert(key.at);
        mapping.key = Some((scalar, key.at));
        if let Some(first) = first {
            let message = format!("duplicate key, first used in line {}: remove one of them", first.line);
            self.diagnostics.push(Diagnostic::new(key.at, &self.path(), message));
        }
        Ok(())
    }

    /// The path of the current value.
    fn path(&self) -> String {
        let mut path = String::new();
        for open in &self.open {
            match open {
                OpenCollection::Sequence { items, .. } => path.push_str(&format!("[{}]", items.len())),
                OpenCollection::Mapping(mapping) => {
                    if let Some((key, _)) = &mapping.key {
                        path = join(&path, &key.text);
                    }
                }
            }
        }
        path
    }
}

/// Whether an entry merges other mappings into its own. With quotes and a single value, `<<` is an ordinary key.
fn is_merge(key: &Scalar, value: &Node) -> bool {
    key.text == "<<" && (key.plain || !matches!(value.kind, NodeKind::Scalar(_)))
}

/// Appends a key to a path. A very long path is cut.
pub(crate) fn join(path: &str, key: &str) -> String {
    if path.len() >= PATH_BYTES_MAX {
        return path.to_owned();
    }
    let (kept, rest) = key.split_at(key.floor_char_boundary(PATH_BYTES_MAX));
    let (dot, cut) = (if path.is_empty() { "" } else { "." }, if rest.is_empty() { "" } else { "..." });
    format!("{path}{dot}{kept}{cut}")
}

fn too_large() -> String {
    format!("the file expands to more than {STACK_FILE_VALUES_MAX} values: use fewer aliases (*name)")
}

fn too_deep(at: Position) -> Diagnostic {
    Diagnostic::new(at, "", format!("nested more than {STACK_FILE_DEPTH_MAX} levels deep"))
}

pub(super) fn size(node: &Node) -> TreeSize {
    let add = |all: TreeSize, (key, value): (&str, &Node)| {
        let inner = size(value);
        let (values, bytes) = (all.values + inner.values, all.bytes + key.len() + inner.bytes);
        TreeSize { values, bytes, depth: all.depth.max(inner.depth + 1) }
    };
    let empty = TreeSize { values: 1, bytes: 0, depth: 1 };
    match &node.kind {
        NodeKind::Scalar(scalar) => TreeSize { values: 1, bytes: scalar.text.len(), depth: 0 },
        NodeKind::Sequence(items) => items.iter().map(|item| ("", item)).fold(empty, add),
        NodeKind::Mapping(entries) => {
            entries.iter().map(|entry| (entry.key.as_str(), &entry.value)).fold(empty, add)
        }
    }
}

fn position(file: usize, marker: &Marker) -> Position {
    Position { file, line: marker.line().max(1), column: marker.col() + 1 }
}

fn syntax(text: &str, file: usize, error: &ScanError) -> Diagnostic {
    let at = position(file, error.marker()).min(end(text, file));
    let cause = likely_cause(text, at.line).unwrap_or_else(|| match error.info() {
        info if info.starts_with("while parsing a block") => {
            "this line is not indented like the others of its block".to_owned()
        }
        info => info.to_owned(),
    });
    Diagnostic::new(at, "", format!("invalid YAML: {cause}"))
}

/// The position after the last visible character: where an incomplete text is wrong.
fn end(text: &str, file: usize) -> Position {
    let (index, line) = text.trim_end().lines().enumerate().last().unwrap_or_default();
    Position { file, line: index + 1, column: line.chars().count() + 1 }
}

#[cfg(test)]
#[path = "build_test.rs"]
mod tests;
