//! Converts `environment` and labels.

use std::collections::BTreeMap;

use skep_model::template::{TemplateError, escape};
use skep_model::{ServiceSpec, TaskTemplate, check_task_template};

use crate::caller::Caller;
use crate::reader::{Diagnostics, Field};

/// Reads `environment` as a mapping or list. A name without a value takes the caller's value. If the caller has
/// none, the name stays alone, which removes the image's variable.
pub(crate) fn environment(field: &Field<'_>, caller: Caller<'_>, out: &mut Diagnostics) -> Vec<String> {
    let mut variables: BTreeMap<String, Option<String>> = BTreeMap::new();
    if field.is_list() {
        for item in field.items(out) {
            let Some(text) = item.word(out) else { continue };
            let (name, value) = match text.split_once('=') {
                Some((name, value)) => (name.to_owned(), Some(value.to_owned())),
                None => (text.clone(), (caller.variable)(&text)),
            };
            named(&item, name, value, &mut variables, out);
        }
    } else {
        for entry in field.entries(out) {
            let name = entry.key.to_owned();
            let value = if entry.node.is_null() { (caller.variable)(&name) } else { entry.word(out) };
            named(&entry, name, value, &mut variables, out);
        }
    }
    let entry = |(name, value): (String, Option<String>)| match value {
        Some(value) => format!("{name}={value}"),
        None => name,
    };
    variables.into_iter().map(entry).collect()
}

fn named(
    field: &Field<'_>,
    name: String,
    value: Option<String>,
    variables: &mut BTreeMap<String, Option<String>>,
    out: &mut Diagnostics,
) {
    if name.is_empty() || name.contains(['=', '\0']) {
        return field.refuse(out, format!("'{name}' is not a valid variable name: use NAME=value"));
    }
    variables.insert(name, value);
}

/// Compose has no templates, so a value that is not a valid one reaches the program as it is written.
pub(super) fn keep_braces(field: &Field<'_>, spec: &mut ServiceSpec, out: &mut Diagnostics) {
    let budget = TaskTemplate::budget();
    let steps = spec.pre_start.iter_mut().flat_map(|step| &mut step.environment);
    for entry in spec.task.container.environment.iter_mut().chain(steps) {
        let names_field = [".Service.", ".Node.", ".Task."].iter().any(|name| entry.contains(name));
        match check_task_template(entry, &spec.labels, &budget) {
            Ok(()) | Err(TemplateError::TooLong | TemplateError::OverBudget(_)) => continue,
            Err(_) if names_field => {
                let name = entry.split('=').next().unwrap_or_default();
                field.warn(
                    out,
                    format!("the value of {name} is not a valid template, so it is passed unchanged"),
                );
            }
            Err(_) => {}
        }
        *entry = escape(entry);
    }
}

/// Reads labels as a mapping or list.
pub(crate) fn labels(field: &Field<'_>, out: &mut Diagnostics) -> BTreeMap<String, String> {
    let mut labels = BTreeMap::new();
    if field.is_list() {
        for item in field.items(out) {
            if let Some(text) = item.word(out) {
                let (name, value) = text.split_once('=').unwrap_or((&text, ""));
                labels.insert(name.to_owned(), value.to_owned());
            }
        }
    } else {
        for entry in field.entries(out) {
            let value = if entry.node.is_null() { Some(String::new()) } else { entry.word(out) };
            labels.extend(value.map(|value| (entry.key.to_owned(), value)));
        }
    }
    labels
}
