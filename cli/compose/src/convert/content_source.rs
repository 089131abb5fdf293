//! Reads the content of secrets and configs from its source.

use std::path::Path;

use skep_model::Content;

use crate::caller::Caller;
use crate::reader::{Diagnostics, Field};

/// The keys that say where the content comes from.
const SOURCES: [&str; 3] = ["file", "environment", "content"];

/// Reads the content of a secret or config. The pair is its kind, for messages, and its maximum size in
/// bytes.
pub(super) fn content(
    field: &Field<'_>,
    entries: &[Field<'_>],
    (noun, bytes_max): (&str, usize),
    caller: Caller<'_>,
    out: &mut Diagnostics,
) -> Option<Content> {
    let sources: Vec<&Field<'_>> = entries.iter().filter(|entry| SOURCES.contains(&entry.key)).collect();
    let source = match sources.as_slice() {
        [source] => source,
        [] => {
            let ways = "add 'file: PATH', or 'external: true' if it already exists";
            field.refuse_key(out, format!("does not say where its content is: {ways}"));
            return None;
        }
        [first, second, ..] => {
            second.refuse_key(out, format!("conflicts with '{}': remove one of them", first.key));
            return None;
        }
    };
    let word = source.text(out)?;
    let bytes = match source.key {
        "file" => {
            let limit = u64::try_from(bytes_max).unwrap_or(u64::MAX).saturating_add(1);
            let read = (caller.read)(Path::new(&word), limit);
            read.map_err(|error| source.refuse(out, format!("cannot read {word}: {error}"))).ok()?
        }
        "environment" => match (caller.variable)(&word) {
            Some(value) => value.into_bytes(),
            None => {
                source.refuse(out, format!("the variable {word} is not set"));
                return None;
            }
        },
        _ => word.into_bytes(),
    };
    if bytes.is_empty() {
        source.refuse(out, format!("is empty: a {noun} has at least one byte"));
    } else if bytes.len() > bytes_max {
        source.refuse(out, format!("has more than {bytes_max} bytes, the most that a {noun} can have"));
    }
    Some(Content(bytes))
}
