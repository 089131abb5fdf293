//! Reads a file of Traefik's configuration, in YAML or TOML.

use skep_model::Budget;
use toml::de::{DeTable, DeValue};

use super::settings::Settings;
use crate::yaml::{Node, NodeKind, documents};

/// Whether Traefik reads a file of this name.
pub fn is_traefik_file(name: &str) -> bool {
    [".yml", ".yaml", ".toml"].iter().any(|ending| name.to_ascii_lowercase().ends_with(ending))
}

pub(super) fn is_static(file: &Settings) -> bool {
    file.get("entrypoints").or(file.get("providers")).is_some()
}

/// `variables` are those of Traefik's service.
pub(super) fn read(name: &str, text: &str, variables: &[(&str, &str)]) -> Result<Settings, String> {
    let parse = |text: &str| {
        if name.to_ascii_lowercase().ends_with(".toml") {
            return DeTable::parse(text).map(|it| table(it.get_ref())).map_err(|it| it.message().to_owned());
        }
        let trees = documents(text, 0, &Budget::default()).map_err(|_| "it is not valid YAML")?;
        Ok(trees.first().map(yaml).unwrap_or_default())
    };
    let parsed = parse(text).ok().filter(is_static).map_or_else(|| parse(&fill_in(text, variables)?), Ok);
    parsed.map_err(|reason| format!("{name} cannot be read: {reason}"))
}

/// Dynamic files are templates of Go. Only `{{ env "NAME" }}` is understood.
fn fill_in(text: &str, variables: &[(&str, &str)]) -> Result<String, String> {
    let mut filled = String::new();
    for mut line in text.split_inclusive('\n') {
        let is_comment = line.trim_start().starts_with('#');
        while let Some((before, rest)) = line.split_once("{{").filter(|_| !is_comment) {
            let (action, after) = rest.split_once("}}").unwrap_or((rest, ""));
            let name = action.trim().strip_prefix("env ").map(|name| name.trim().trim_matches(['"', '`']));
            let name = name.filter(|name| !name.contains([' ', '|']));
            let name = name.ok_or_else(|| format!("replace the template {{{{{action}}}}} by its result"))?;
            let value = variables.iter().find(|(known, _)| *known == name).map_or("", |(_, value)| value);
            filled.extend([before, value]);
            line = after;
        }
        filled.push_str(line);
    }
    Ok(filled)
}

fn yaml(node: &Node) -> Settings {
    match &node.kind {
        NodeKind::Scalar(_) if node.is_null() => Settings::default(),
        NodeKind::Scalar(scalar) => word(&scalar.text),
        NodeKind::Sequence(items) => list(items.iter().map(yaml)),
        NodeKind::Mapping(entries) => mapping(entries.iter().map(|it| (it.key.clone(), yaml(&it.value)))),
    }
}

fn table(entries: &DeTable<'_>) -> Settings {
    mapping(entries.iter().map(|(key, value)| (key.get_ref().to_string(), toml_value(value.get_ref()))))
}

fn toml_value(value: &DeValue<'_>) -> Settings {
    match value {
        DeValue::String(text) => word(text),
        DeValue::Integer(number) => word(number),
        DeValue::Float(number) => word(number),
        DeValue::Boolean(is_on) => word(is_on),
        DeValue::Datetime(time) => word(time),
        DeValue::Array(items) => list(items.iter().map(|item| toml_value(item.get_ref()))),
        DeValue::Table(entries) => table(entries),
    }
}

fn word(text: &impl ToString) -> Settings {
    Settings { text: text.to_string(), children: Vec::new() }
}

fn mapping(children: impl Iterator<Item = (String, Settings)>) -> Settings {
    Settings { text: String::new(), children: children.collect() }
}

/// Words are joined. Mappings get their positions as keys.
fn list(items: impl Iterator<Item = Settings>) -> Settings {
    let items: Vec<Settings> = items.collect();
    if items.iter().all(|item| item.children.is_empty()) {
        return word(&Vec::from_iter(items.iter().map(|item| item.text.as_str())).join(","));
    }
    mapping(items.into_iter().enumerate().map(|(index, item)| (index.to_string(), item)))
}
