//! Rewrites what either program prints, where two spellings mean the same. docs/compose.md lists these differences.

use serde_json::{Map, Value, json};
use skep_compose::split_command;
use skep_model::units::{parse_bytes, parse_duration};

/// The file without defaults and extensions, and with one form for each value.
pub(super) fn in_one_spelling(mut file: Value) -> Value {
    let names_and_links = other_names(&file);
    for (name, service) in file["services"].as_object_mut().unwrap() {
        without_implied(name, service, &names_and_links);
    }
    without_unused(&mut file);
    rewrite(&mut file, &mut Vec::new());
    file
}

/// The services with the names that `container_name` and `links` give them.
fn other_names(file: &Value) -> Vec<(String, Value)> {
    let mut names = Vec::new();
    for (name, service) in file["services"].as_object().unwrap() {
        names.push((name.clone(), service["container_name"].clone()));
        let links = items(&service["links"]).iter().filter_map(|link| link.as_str()?.split_once(':'));
        names.extend(links.map(|(owner, alias)| (owner.to_owned(), json!(alias))));
    }
    names
}

/// Removes Skep's aliases for those names, Compose's dependencies for `links`, and the default network.
fn without_implied(name: &str, service: &mut Value, names: &[(String, Value)]) {
    for network in service["networks"].as_object_mut().into_iter().flat_map(Map::values_mut) {
        if let Some(Value::Array(aliases)) = network.get_mut("aliases") {
            aliases.retain(|alias| !names.iter().any(|(owner, other)| owner == name && other == alias));
        }
    }
    for link in items(&service["links"]).to_vec() {
        let linked = link.as_str().unwrap().split(':').next().unwrap();
        service["depends_on"].as_object_mut().map(|all| all.remove(linked));
    }
    if service["networks"].is_null() && service["network_mode"].is_null() {
        service["networks"] = json!({"default": null});
    }
}

/// Compose prints only the networks, volumes, secrets and configs that a service uses.
fn without_unused(file: &mut Value) {
    let services: Vec<Value> = file["services"].as_object().unwrap().values().cloned().collect();
    let default = json!({"name": format!("{}_default", file["name"].as_str().unwrap())});
    for section in ["networks", "volumes", "secrets", "configs"] {
        let lists = || services.iter().flat_map(|service| [&service[section], &service["build"][section]]);
        let is_used = |key: &str| {
            lists()
                .any(|list| list.get(key).is_some() || items(list).iter().any(|item| item["source"] == key))
        };
        if let Some(declared) = file[section].as_object_mut() {
            declared.retain(|key, value| is_used(key) && !(key == "default" && *value == default));
        }
    }
}

fn rewrite(value: &mut Value, path: &mut Vec<String>) {
    if let Value::Number(_) | Value::Bool(_) = value {
        *value = json!(value.to_string());
    }
    let words: Vec<&str> = path.iter().map(String::as_str).collect();
    if let Some(other) = value.as_str().and_then(|text| respelled(&words, text)) {
        *value = other;
        return;
    }
    match value {
        Value::Array(items) => {
            items.iter_mut().for_each(|item| rewrite(item, path));
            if path.last().is_some_and(|key| key == "extra_hosts") {
                items.sort_by_key(Value::to_string);
            }
        }
        Value::Object(entries) => {
            let source = entries.get("source").cloned();
            entries.retain(|key, value| {
                path.push(key.clone());
                let is_command = matches!(key.as_str(), "command" | "entrypoint") && value.is_array();
                if !is_command {
                    rewrite(value, path);
                }
                let stays =
                    !is_default(&path.iter().map(String::as_str).collect::<Vec<_>>(), value, source.as_ref());
                path.pop();
                stays
            });
        }
        _ => {}
    }
}

fn respelled(path: &[&str], text: &str) -> Option<Value> {
    Some(match path {
        ["services", _, "environment" | "labels", _] => return None,
        ["services", .., "command" | "entrypoint"] => json!(split_command(text).ok()?),
        ["services", _, "devices"] => {
            let mut parts = text.split(':');
            let source = parts.next()?;
            let (target, permissions) = (parts.next().unwrap_or(source), parts.next().unwrap_or("rwm"));
            json!({"source": source, "target": target, "permissions": permissions})
        }
        ["services", _, "volumes", "target"] => json!(text.trim_end_matches('/')),
        ["services", _, "secrets", "target"] => json!(text.trim_start_matches("/run/secrets/")),
        ["services", .., "extra_hosts"] if !text.contains('=') => json!(text.replacen(':', "=", 1)),
        [
            ..,
            "interval" | "timeout" | "start_period" | "start_interval" | "stop_grace_period" | "delay"
            | "window",
        ] => {
            json!(format!("{:?}", parse_duration(text).ok()?))
        }
        [.., "memory" | "mem_limit" | "mem_reservation" | "shm_size" | "size"] => {
            json!(parse_bytes(text).ok()?.to_string())
        }
        [.., "cpus"] => json!(text.parse::<f64>().ok()?.to_string()),
        _ => return None,
    })
}

/// Whether a key says nothing that its absence does not. `source` is the key of that name beside it.
fn is_default(path: &[&str], value: &mut Value, source: Option<&Value>) -> bool {
    if let (["services", _, "healthcheck", "test"], Value::String(line)) = (path, &*value) {
        *value = json!(["CMD-SHELL", line]);
    }
    let is_empty = value.is_null() || *value == json!({}) || *value == json!([]);
    match path {
        ["version"] | [.., "bind", "selinux"] | ["services", _, "volumes", "consistency"] => true,
        ["services", _, "environment", _] => false,
        ["services", _, "entrypoint"] => value.is_null(),
        [.., key] if key.starts_with("x-") => true,
        // Its presence means that a missing directory is created.
        ["services", _, "volumes", "bind"] => false,
        ["services", _, "networks", _] => {
            *value = if is_empty { json!("joined") } else { value.take() };
            false
        }
        ["services", _, "build", "dockerfile"] => value == "Dockerfile",
        ["services", _, "ports", "protocol"] => value == "tcp",
        ["services", _, "ports", "mode"] => value == "ingress",
        ["services", _, "secrets", "target"] => Some(&*value) == source,
        ["services", _, "depends_on", _, "required"] | [.., "bind", "create_host_path"] => value == "true",
        [.., "read_only" | "tty" | "privileged" | "stdin_open" | "external"] => value == "false",
        _ => is_empty,
    }
}

fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}
