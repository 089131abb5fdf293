//! Compares a file with the list of known keys.

use super::suggestion::nearest;
use super::{EXTENSION, Key, Shape, Use};
use crate::problem::Findings;
use crate::words::parse_switch;
use crate::yaml::{Kind, Node, join};

/// Checks the keys of a mapping, or of a list of mappings. Unknown and refused keys are errors, ignored ones
/// are warnings.
pub(crate) fn check(node: &Node, keys: &'static [Key], path: &str, out: &mut Findings) {
    match &node.kind {
        Kind::Scalar(_) => {}
        Kind::Sequence(items) => {
            for (index, item) in items.iter().enumerate() {
                check(item, keys, &format!("{path}[{index}]"), out);
            }
        }
        Kind::Mapping(entries) => {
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
                match key.fate {
                    Use::Honoured | Use::Accepted => inside(&entry.value, key, &path, out),
                    Use::Ignored if entry.value.is_empty() => {}
                    Use::Ignored => out.warn(entry.at, &path, format!("has no effect: {}", key.advice())),
                    Use::Refused => {
                        out.refuse(entry.at, &path, format!("is not supported: {}", key.advice()));
                    }
                }
            }
        }
    }
}

fn inside(node: &Node, key: &Key, path: &str, out: &mut Findings) {
    match key.shape {
        Shape::Any | Shape::Text | Shape::Number | Shape::Switch => {}
        Shape::Keys(keys) => check(node, keys, path, out),
        Shape::Named(keys) => {
            if let Kind::Mapping(entries) = &node.kind {
                entries.iter().for_each(|entry| check(&entry.value, keys, &join(path, &entry.key), out));
            }
        }
    }
}

fn unknown(word: &str, keys: &'static [Key]) -> String {
    let known: Vec<&str> = keys.iter().filter(|key| key.fate != Use::Refused).map(|key| key.name).collect();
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
pub(crate) fn settle(node: &mut Node, keys: &'static [Key]) {
    match &mut node.kind {
        Kind::Scalar(_) => {}
        Kind::Sequence(items) => items.iter_mut().for_each(|item| settle(item, keys)),
        Kind::Mapping(entries) => {
            for entry in entries {
                if let Some(key) = keys.iter().find(|key| key.name == entry.key) {
                    settle_value(&mut entry.value, key.shape);
                }
            }
        }
    }
}

fn settle_value(node: &mut Node, shape: Shape) {
    match (shape, &mut node.kind) {
        (Shape::Keys(keys), _) => settle(node, keys),
        (Shape::Named(keys), Kind::Mapping(entries)) => {
            entries.iter_mut().for_each(|entry| settle(&mut entry.value, keys));
        }
        (Shape::Text, Kind::Scalar(scalar)) if !scalar.is_null() => scalar.plain = false,
        (Shape::Number, Kind::Scalar(scalar)) => {
            // A leading zero only means octal if the number is written without quotes or variables.
            let number = if scalar.plain { scalar.integer() } else { scalar.text.parse().ok() };
            if let Some(number) = number {
                (scalar.text, scalar.plain) = (number.to_string(), true);
            }
        }
        (Shape::Switch, Kind::Scalar(scalar)) => {
            if let Some(flag) = parse_switch(&scalar.text) {
                (scalar.text, scalar.plain) = (flag.to_string(), true);
            }
        }
        _ => {}
    }
}
