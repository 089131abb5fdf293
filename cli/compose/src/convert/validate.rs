//! Validates the spec, and reports errors at their place in the file.

use std::collections::BTreeMap;

use skep_model::{
    Invalid, SERVICE_SETTINGS, ServiceSpec, SettingRow, StackContent, StackSpec, validate_content_spec,
    validate_network, validate_service, validate_stack, validate_stack_name,
};

use crate::caller::Caller;
use crate::problem::Diagnostic;
use crate::reader::Diagnostics;
use crate::yaml::{Node, NodeKind};

/// No more errors are looked for after this many: finding the place of one searches the file and the other errors.
const ERRORS_MAX: usize = 200;

/// Validates the spec with the model's rules.
pub(crate) fn validate(spec: &StackSpec, root: &Node, caller: Caller<'_>, out: &mut Diagnostics) {
    if let Err(error) = validate_stack_name(caller.project) {
        let message = format!("the stack's name cannot be used: {}", error.reason);
        out.all.push(Diagnostic::new(root.locate(&["name"]), "name", message));
        return;
    }
    for service in &spec.services {
        if let Err(error) = validate_service(&service.clone().normalized()) {
            let path = service_path(service, caller, &error);
            report(root, &path, error.reason, out);
        }
    }
    for network in &spec.networks {
        if out.all.len() < ERRORS_MAX
            && let Err(error) = validate_network(network)
        {
            let name = declared_as(root, "networks", &network.name, caller);
            let inner: &[&str] = match error.path.as_str() {
                "subnet" | "ip-range" | "gateway" => &["ipam", "config"],
                _ => &[],
            };
            report(root, &[&["networks", name.as_str()], inner].concat(), error.reason, out);
        }
    }
    for (section, contents) in [("secrets", &spec.secrets), ("configs", &spec.configs)] {
        contents.iter().for_each(|content| validate_content(section, content, root, caller, out));
    }
    twice_published(spec, root, caller, out);
    // Errors that only the whole stack can have, for example services that wait for each other.
    if out.all.is_empty()
        && let Err(error) = validate_stack(&spec.clone().normalized())
    {
        report(root, &["services"], error.to_string(), out);
    }
}

fn validate_content(
    section: &str,
    content: &StackContent,
    root: &Node,
    caller: Caller<'_>,
    out: &mut Diagnostics,
) {
    if out.all.len() < ERRORS_MAX
        && let Err(error) = validate_content_spec(&content.spec)
    {
        let name = declared_as(root, section, &content.spec.name, caller);
        report(root, &[section, &name], error.reason, out);
    }
}

fn report(root: &Node, path: &[&str], message: String, out: &mut Diagnostics) {
    if out.all.len() >= ERRORS_MAX {
        return;
    }
    let at = root.locate(path);
    let path = path.join(".");
    // Errors of single values were already reported when they were read.
    let reported =
        |diagnostic: &Diagnostic| diagnostic.path == path || diagnostic.path.starts_with(&format!("{path}["));
    if !out.all.iter().any(reported) {
        out.all.push(Diagnostic::new(at, &path, message));
    }
}

fn short<'a>(name: &'a str, caller: Caller<'_>) -> &'a str {
    name.strip_prefix(caller.project).and_then(|rest| rest.strip_prefix('_')).unwrap_or(name)
}

/// Translates the path of a field in the model to the path of its key in the file.
fn service_path<'a>(service: &'a ServiceSpec, caller: Caller<'_>, error: &Invalid) -> Vec<&'a str> {
    let mut path = vec!["services", short(&service.name, caller)];
    let rows = SettingRow::along(SERVICE_SETTINGS, &error.path);
    // The number is a part of the field `mode`.
    let replicas = (error.path == "replicas").then_some("deploy.replicas");
    let key = replicas.or_else(|| rows.iter().map(|row| row.key).find(|key| !key.is_empty()));
    path.extend(key.into_iter().flat_map(|key| key.split('.')));
    path
}

/// The key under which the file declares an object with this name in the swarm.
fn declared_as(root: &Node, section: &str, name: &str, caller: Caller<'_>) -> String {
    let Some(NodeKind::Mapping(entries)) = root.entry(section).map(|entry| &entry.value.kind) else {
        return short(name, caller).to_owned();
    };
    let found = entries.iter().find(|entry| entry.value.text_at("name") == Some(name));
    found.map_or_else(|| short(name, caller).to_owned(), |entry| entry.key.clone())
}

/// Reports ports that two services publish. A node's port can only lead to one service.
fn twice_published(spec: &StackSpec, root: &Node, caller: Caller<'_>, out: &mut Diagnostics) {
    let mut owners: BTreeMap<_, &str> = BTreeMap::new();
    for service in &spec.services {
        let name = short(&service.name, caller);
        let mut clash = None;
        for port in service.endpoint.ports.iter().filter(|port| port.published != 0) {
            let owner = owners.entry((port.protocol, port.published)).or_insert(name);
            if *owner != name && clash.is_none() {
                let message = format!(
                    "the port {}/{} is also published by the service '{owner}': choose another",
                    port.published, port.protocol
                );
                clash = Some(message);
            }
        }
        if let Some(message) = clash {
            report(root, &["services", name, "ports"], message, out);
        }
    }
}
