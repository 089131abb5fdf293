//! Compares a file with the list of known keys.

use super::suggestion::nearest;
use super::{EXTENSION, Key, Support, ValueType};
use crate::problem::Diagnostics;
use crate::words::parse_switch;
use crate::yaml::{Node, NodeKind, join};

/// Checks the keys of a mapping, or of a list of mappings. Unknown and refused keys are errors, ignored ones
/// are warnings.
pub(crate) fn check(node: &Node, keys: &'static [Key], path: &str, out: &mut Diagnostics) {
    match &node.kind {
        NodeKind::Scalar(_) => {}
        NodeKind::Sequence(items) => {
            for (index, item) in items.iter().enumerate() {
                check(item, keys, &format!("{path}[{index}]"), out);
            }
        }
        NodeKind::Mapping(entries) => {
            let is_own = path.split('.').enumerate().any(|(depth, key)| key == EXTENSION && depth != 1);
            for entry in entries {
                let path = join(path, &entry.key);
                let Some(key) = keys.iter().find(|key| key.name == entry.key) else {
                    // Keys that start with `x-` are extensions for other programs.
                    if entry.key == EXTENSION {
                        out.refuse(
                            entry.at,
                            &path,
                            "cannot stand here: write it at the top of the file, or directly in a service",
                        );
                    } else if let Some(inner) = entry.key.strip_prefix("x-skep.").filter(|_| !is_own) {
                        out.refuse(
                            entry.at,
                            &path,
                            format!("must be nested: write '{EXTENSION}: {{{inner}: ...}}'"),
                        );
                    } else if !entry.key.starts_with("x-") || is_own {
                        out.refuse(entry.at, &path, unknown(&entry.key, keys));
                    } else if nearest(&entry.key, &[EXTENSION]).is_some() && entry.key.starts_with("x-sk") {
                        out.warn(entry.at, &path, format!("has no effect: did you mean '{EXTENSION}'?"));
                    }
                    continue;
                };
                match key.support {
                    Support::Honoured | Support::Accepted => inside(&entry.value, key, &path, out),
                    Support::Ignored if entry.value.is_empty() => {}
                    Support::Ignored => out.warn(entry.at, &path, format!("has no effect: {}", key.advice())),
                    Support::Refused => {
                        out.refuse(entry.at, &path, format!("is not supported: {}", key.advice()));
                    }
                }
            }
        }
    }
}

fn inside(node: &Node, key: &Key, path: &str, out: &mut Diagnostics) {
    match key.value_type {
        ValueType::Any | ValueType::Text | ValueType::Number | ValueType::Switch => {}
        ValueType::Keys(keys) => check(node, keys, path, out),
        ValueType::Named(keys) => {
            if let NodeKind::Mapping(entries) = &node.kind {
                entries.iter().for_each(|entry| check(&entry.value, keys, &join(path, &entry.key), out));
            }
        }
    }
}

fn unknown(word: &str, keys: &'static [Key]) -> String {
    let known: Vec<&str> =
        keys.iter().filter(|key| key.support != Support::Refused).map(|key| key.name).collect();
    match nearest(word, &known) {
        Some(near) => format!("is not a key of stack files: did you mean '{near}'?"),
        None if known.len() <= 12 => {
            format!("is not a key of stack files: remove it; known here: {}", known.join(", "))
        }
        None => "is not a key of stack files: remove it, or start its name with 'x-'".to_owned(),
    }
}

impl Key {
    /// The key's note, in the form that follows a colon.
    fn advice(&self) -> String {
        let mut characters = self.note.chars();
        let first = characters.next().map(|first| first.to_ascii_lowercase());
        let text: String = first.into_iter().chain(characters).collect();
        // Names keep their capital letter.
        if self.note.starts_with("Skep") { self.note.to_owned() } else { text }
    }
}

/// Converts values to the type of their key: numbers and booleans in quotes or from variables become plain
/// ones, and texts that look like either become texts.
pub(crate) fn coerce_types(node: &mut Node, keys: &'static [Key]) {
    match &mut node.kind {
        NodeKind::Scalar(_) => {}
        NodeKind::Sequence(items) => items.iter_mut().for_each(|item| coerce_types(item, keys)),
        NodeKind::Mapping(entries) => {
            for entry in entries {
                if let Some(key) = keys.iter().find(|key| key.name == entry.key) {
                    coerce_type(&mut entry.value, key.value_type);
                }
            }
        }
    }
}

fn coerce_type(node: &mut Node, value_type: ValueType) {
    match (value_type, &mut node.kind) {
        (ValueType::Keys(keys), _) => coerce_types(node, keys),
        (ValueType::Named(keys), NodeKind::Mapping(entries)) => {
            entries.iter_mut().for_each(|entry| coerce_types(&mut entry.value, keys));
        }
        (ValueType::Text, NodeKind::Scalar(scalar)) if !scalar.is_null() => scalar.plain = false,
        (ValueType::Number, NodeKind::Scalar(scalar)) => {
            // A leading zero only means octal if the number is written without quotes or variables.
            let number = if scalar.plain { scalar.integer() } else { scalar.text.parse().ok() };
            if let Some(number) = number {
                (scalar.text, scalar.plain) = (number.to_string(), true);
            }
        }
        (ValueType::Switch, NodeKind::Scalar(scalar)) => {
            if let Some(flag) = parse_switch(&scalar.text) {
                (scalar.text, scalar.plain) = (flag.to_string(), true);
            }
        }
        _ => {}
    }
}
