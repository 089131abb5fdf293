//! `!reset` and `!override`: the places at which a file drops what was said before it.

use std::collections::BTreeMap;

use crate::problem::Diagnostics;
use crate::yaml::{Node, NodeKind, Tag, join};

/// The tagged places below a value.
#[derive(Debug, Default)]
pub(super) struct Resets {
    /// Whether the value itself has a tag.
    whole: bool,
    inner: BTreeMap<String, Self>,
}

/// Where a value is.
#[derive(Clone, Copy)]
struct ValuePath<'a> {
    path: &'a str,
    depth: usize,
    /// In a list, whose items do not correspond to those of other files.
    in_list: bool,
    /// In an extension, which may have the tags of another program.
    in_extension: bool,
}

impl Resets {
    /// Takes the tags out of a file, and with them the values that have `!reset`. Refuses unknown tags.
    pub(super) fn take(root: &mut Node, out: &mut Diagnostics) -> Self {
        Self::below(root, ValuePath { path: "", depth: 0, in_list: false, in_extension: false }, out)
    }

    /// Removes the tagged places below a value from an earlier one.
    pub(super) fn apply(&self, earlier: &mut Node) {
        let NodeKind::Mapping(entries) = &mut earlier.kind else { return };
        entries.retain_mut(|entry| {
            let Some(inner) = self.inner.get(&entry.key) else { return true };
            inner.apply(&mut entry.value);
            !inner.whole
        });
    }

    /// The same for the service that one of this file extends.
    pub(super) fn apply_to_base(&self, service: &str, base: &mut Node) {
        if let Some(inner) = self.inner.get("services").and_then(|services| services.inner.get(service)) {
            inner.apply(base);
        }
    }

    fn below(node: &mut Node, place: ValuePath<'_>, out: &mut Diagnostics) -> Self {
        let mut resets = Self::default();
        match node.tag.take() {
            None => {}
            Some(Tag::Unknown(_)) if place.in_extension => {}
            Some(Tag::Unknown(tag)) => {
                let advice = "use !reset or !override, or write the value in quotes";
                out.refuse(node.at, place.path, format!("the tag {tag} is not known: {advice}"));
            }
            Some(_) if place.depth == 0 => {
                out.refuse(node.at, "", "a whole file cannot have a tag: put it on the keys that it is for");
            }
            Some(_) if place.in_list => {
                let message = "a tag inside a list changes no earlier file: put !override on the whole list";
                out.warn(node.at, place.path, message);
            }
            Some(Tag::Reset | Tag::Override) => resets.whole = true,
        }
        let depth = place.depth + 1;
        match &mut node.kind {
            NodeKind::Scalar(_) => {}
            NodeKind::Sequence(items) => {
                let mut indexes = 0..;
                items.retain_mut(|item| {
                    let path = format!("{}[{}]", place.path, indexes.next().unwrap_or(0));
                    let stays = item.tag != Some(Tag::Reset);
                    Self::below(item, ValuePath { path: &path, depth, in_list: true, ..place }, out);
                    stays
                });
            }
            NodeKind::Mapping(entries) => entries.retain_mut(|entry| {
                // The keys at depth 1 are names that the user chose.
                let in_extension = place.in_extension || (place.depth != 1 && entry.key.starts_with("x-"));
                let (path, stays) = (join(place.path, &entry.key), entry.value.tag != Some(Tag::Reset));
                let inner = Self::below(
                    &mut entry.value,
                    ValuePath { path: &path, depth, in_extension, ..place },
                    out,
                );
                if inner.whole || !inner.inner.is_empty() {
                    resets.inner.insert(entry.key.clone(), inner);
                }
                stays
            }),
        }
        resets
    }
}
