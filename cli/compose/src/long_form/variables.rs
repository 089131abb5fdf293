//! Expands `environment` and `env_file`.

use std::collections::BTreeSet;
use std::path::Path;

use skep_model::decode;
use skep_model::limits::VARIABLE_FILE_BYTES_MAX;

use super::Spelling;
use super::lists::{last_of_each, list};
use crate::dotenv;
use crate::look_alike::variable_warnings;
use crate::problem::Findings;
use crate::yaml::{Entry, Kind, Node, Scalar};

/// Moves the variables of `env_file` into a service's `environment`, and fills in values from the caller.
pub(super) fn variables(service: &mut Node, spelling: Spelling<'_>, path: &str, out: &mut Findings) {
    let Kind::Mapping(entries) = &mut service.kind else { return };
    let files = entries.iter().position(|entry| entry.key == "env_file").map(|index| entries.remove(index));
    if let Some(files) = files {
        let known = from_files(&files, spelling, path, out);
        let at = files.at;
        if !entries.iter().any(|entry| entry.key == "environment") {
            let value = Node { at, kind: Kind::Mapping(Vec::new()) };
            entries.push(Entry { key: "environment".to_owned(), at, value });
        }
        if let Some(entry) = entries.iter_mut().find(|entry| entry.key == "environment") {
            below(&mut entry.value, known);
        }
    }
    for entry in entries.iter_mut().filter(|entry| entry.key == "environment") {
        for variable in entry.value.entries_mut().iter_mut().filter(|variable| is_open(&variable.value)) {
            if let Some(value) = (spelling.caller.variable)(&variable.key) {
                variable.value = Node::text(variable.at, spelling.literal(&value));
            }
        }
    }
}

/// Whether a variable takes its value from the caller, if the caller has one. As in Docker, so does one with an
/// empty value.
fn is_open(value: &Node) -> bool {
    value.is_null() || matches!(&value.kind, Kind::Scalar(scalar) if scalar.text.is_empty())
}

/// Adds variables that the environment does not set itself.
fn below(environment: &mut Node, known: Vec<Entry>) {
    if environment.is_null() {
        environment.kind = Kind::Mapping(Vec::new());
    }
    if let Kind::Mapping(own) = &mut environment.kind {
        let set: BTreeSet<&str> = own.iter().map(|entry| entry.key.as_str()).collect();
        let new: Vec<Entry> = known.into_iter().filter(|entry| !set.contains(entry.key.as_str())).collect();
        own.extend(new);
    }
}

fn from_files(files: &Entry, spelling: Spelling<'_>, path: &str, out: &mut Findings) -> Vec<Entry> {
    let mut value = files.value.clone();
    if matches!(value.kind, Kind::Mapping(_)) {
        value = Node { at: value.at, kind: Kind::Sequence(vec![value]) };
    }
    list(&mut value);
    let mut known: Vec<Entry> = Vec::new();
    for (index, item) in value.items().iter().enumerate() {
        let path = format!("{path}.env_file[{index}]");
        for (name, value) in from_file(item, spelling, &path, out) {
            let text = value.map(|value| Scalar { text: spelling.literal(&value), plain: false });
            let text = text.unwrap_or(Scalar { text: "null".to_owned(), plain: true });
            known.push(Entry {
                key: name,
                at: item.at,
                value: Node { at: item.at, kind: Kind::Scalar(text) },
            });
        }
    }
    last_of_each(known)
}

fn from_file(item: &Node, spelling: Spelling<'_>, path: &str, out: &mut Findings) -> Vec<dotenv::Variable> {
    let named = item.scalar().map(|scalar| scalar.text.as_str()).or_else(|| item.text_at("path"));
    let Some(named) = named else {
        out.refuse(item.at, path, "the path of the file is missing");
        return Vec::new();
    };
    let caller = spelling.caller;
    let file = caller.absolute(named);
    let bytes = match (caller.read)(Path::new(&file), VARIABLE_FILE_BYTES_MAX + 1) {
        Ok(bytes) => bytes,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound && is_optional(item) => return Vec::new(),
        Err(error) => {
            out.refuse(item.at, path, format!("cannot read {file}: {error}"));
            return Vec::new();
        }
    };
    if u64::try_from(bytes.len()).is_ok_and(|length| length > VARIABLE_FILE_BYTES_MAX) {
        out.refuse(item.at, path, format!("{file} has more than {} KiB", VARIABLE_FILE_BYTES_MAX / 1024));
        return Vec::new();
    }
    let text = match decode(bytes) {
        Ok(text) => text,
        Err(fault) => {
            out.refuse(item.at, path, format!("{file}, {fault}"));
            return Vec::new();
        }
    };
    for warning in variable_warnings(&text) {
        out.warn(item.at, path, format!("{file}, {warning}"));
    }
    let raw = item.text_at("format") == Some("raw");
    dotenv::read(&text, raw, caller.variable, &out.budget).unwrap_or_else(|(line, message)| {
        out.refuse(item.at, path, format!("{file}, line {line}: {message}"));
        Vec::new()
    })
}

fn is_optional(item: &Node) -> bool {
    item.text_at("required") == Some("false")
}
