//! Reads typed values from the tree, and reports errors with their place.

use crate::caller::Dialect;
use crate::look_alike::has_odd_space;
pub(crate) use crate::problem::Diagnostics;
use crate::problem::Position;
use crate::words::{parse_switch, split_command, split_without_comments};
use crate::yaml::{MappingEntry, Node, NodeKind, Scalar, join};

/// A value with its key and path.
#[derive(Clone)]
pub(crate) struct Field<'n> {
    pub(crate) node: &'n Node,
    /// The position of the key, or of the value itself in a list.
    pub(crate) at: Position,
    pub(crate) path: String,
    pub(crate) key: &'n str,
}

impl<'n> Field<'n> {
    pub(crate) fn root(node: &'n Node) -> Self {
        Self { node, at: node.at, path: String::new(), key: "" }
    }

    /// An entry of the mapping at this path.
    pub(crate) fn of(entry: &'n MappingEntry, parent: &str) -> Self {
        Self { node: &entry.value, at: entry.at, path: join(parent, &entry.key), key: &entry.key }
    }

    /// Reports an error at the value.
    pub(crate) fn refuse(&self, out: &mut Diagnostics, message: impl Into<String>) {
        out.refuse(self.node.at, &self.path, message);
    }

    /// Reports an error at the key.
    pub(crate) fn refuse_key(&self, out: &mut Diagnostics, message: impl Into<String>) {
        out.refuse(self.at, &self.path, message);
    }

    /// Warns that the key or item has no effect, or not all of it.
    pub(crate) fn warn(&self, out: &mut Diagnostics, message: impl Into<String>) {
        out.warn(self.at, &self.path, message);
    }

    /// Draws on the budget for something that is copied to this place. Returns false if it is exceeded.
    pub(crate) fn spend(&self, out: &mut Diagnostics, steps: usize, bytes: usize) -> bool {
        out.spend(self.at, &self.path, steps, bytes)
    }

    fn wanted(&self, out: &mut Diagnostics, what: &str) {
        let space = self.scalar().is_some_and(|scalar| has_odd_space(&scalar.text));
        let hint = if space { ": it has a no-break space, so write a normal one" } else { "" };
        self.refuse(out, format!("must be {what}, but it is {}{hint}", self.node.what()));
    }

    /// The entries of a mapping. Empty if there is no value.
    pub(crate) fn entries(&self, out: &mut Diagnostics) -> Vec<Field<'n>> {
        match &self.node.kind {
            NodeKind::Mapping(entries) => entries.iter().map(|entry| Field::of(entry, &self.path)).collect(),
            NodeKind::Scalar(scalar) if scalar.is_null() => Vec::new(),
            _ => {
                self.wanted(out, "a mapping (key: value)");
                Vec::new()
            }
        }
    }

    /// The items of a list. Empty if there is no value.
    pub(crate) fn items(&self, out: &mut Diagnostics) -> Vec<Field<'n>> {
        match &self.node.kind {
            NodeKind::Sequence(items) => {
                let field = |(index, node): (usize, &'n Node)| Field {
                    node,
                    at: node.at,
                    path: format!("{}[{index}]", self.path),
                    key: self.key,
                };
                items.iter().enumerate().map(field).collect()
            }
            NodeKind::Scalar(scalar) if scalar.is_null() => Vec::new(),
            _ => {
                self.wanted(out, "a list");
                Vec::new()
            }
        }
    }

    /// The items of a list, or else the value itself.
    pub(crate) fn one_or_more(&self, out: &mut Diagnostics) -> Vec<Field<'n>> {
        if self.is_list() { self.items(out) } else { vec![self.clone()] }
    }

    pub(crate) fn is_list(&self) -> bool {
        matches!(self.node.kind, NodeKind::Sequence(_))
    }

    pub(crate) fn is_mapping(&self) -> bool {
        matches!(self.node.kind, NodeKind::Mapping(_))
    }

    fn scalar(&self) -> Option<&'n Scalar> {
        match &self.node.kind {
            NodeKind::Scalar(scalar) => Some(scalar),
            NodeKind::Sequence(_) | NodeKind::Mapping(_) => None,
        }
    }

    /// A text. One that looks like a number or boolean must be quoted.
    pub(crate) fn text(&self, out: &mut Diagnostics) -> Option<String> {
        let found = self.scalar().filter(|text| !text.is_null() && !text.is_bool() && !text.is_number());
        if found.is_none() {
            let quotes = if self.scalar().is_some_and(|scalar| !scalar.is_null()) {
                " (write it in quotes)"
            } else {
                ""
            };
            self.wanted(out, &format!("a text{quotes}"));
        }
        found.map(|scalar| scalar.text.clone())
    }

    /// A text or number, as written.
    pub(crate) fn word(&self, out: &mut Diagnostics) -> Option<String> {
        let found = self.scalar().filter(|text| !text.is_null() && !text.is_bool());
        if found.is_none() {
            let quotes =
                if self.scalar().is_some_and(Scalar::is_bool) { " (write it in quotes)" } else { "" };
            self.wanted(out, &format!("a text or number{quotes}"));
        }
        found.map(|scalar| scalar.text.clone())
    }

    /// A whole number that is not negative.
    pub(crate) fn number(&self, out: &mut Diagnostics) -> Option<u64> {
        let digits = self.scalar().map(Scalar::in_decimal);
        let digits = digits.filter(|text| text.starts_with(|c: char| c.is_ascii_digit()));
        let found = digits.and_then(|text| text.parse().ok());
        if found.is_none() {
            self.wrong(out, "a whole number");
        }
        found
    }

    /// A boolean.
    pub(crate) fn switch(&self, out: &mut Diagnostics) -> Option<bool> {
        let found = self.scalar().and_then(|scalar| parse_switch(&scalar.text));
        if found.is_none() {
            self.wrong(out, "true or false");
        }
        found
    }

    /// A command line as a text or list. An empty one means the image's own.
    pub(crate) fn command(&self, dialect: Dialect, out: &mut Diagnostics) -> Vec<String> {
        if self.node.is_null() {
            Vec::new()
        } else if self.is_list() {
            self.items(out).iter().filter_map(|item| item.word(out)).collect()
        } else {
            let split = if dialect == Dialect::Compose { split_without_comments } else { split_command };
            self.parsed(out, split).unwrap_or_default()
        }
    }

    fn wrong(&self, out: &mut Diagnostics, what: &str) {
        match self.scalar().filter(|scalar| !scalar.is_null()) {
            Some(scalar) => self.refuse(out, format!("must be {what}, but it is '{}'", scalar.text)),
            None => self.wanted(out, what),
        }
    }

    /// A text or number that `parse` understands, for example a duration.
    pub(crate) fn parsed<T>(
        &self,
        out: &mut Diagnostics,
        parse: impl FnOnce(&str) -> Result<T, String>,
    ) -> Option<T> {
        let word = self.word(out)?;
        let word = self.scalar().map_or(word, Scalar::in_decimal);
        parse(&word).map_err(|message| self.refuse(out, message)).ok()
    }
}
