//! Lists a service's settings with the keys of a stack file, each in one line. A field that the table of settings gives no
//! key keeps its own name, so none is left out.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::Value;
use skep_compose::{ComposeKey, ComposeValue, JsonFields, render};
use skep_model::units::{compact_duration, exact_size};
use skep_model::{Compound, SERVICE_SETTINGS, ServiceSpec, SettingRow, UpdateConfig};
use skep_rest::Setting;

use super::units;

const CONTAINER: &str = "TaskTemplate.ContainerSpec.";
/// A stack file can set these to 0, but that is not worth a line.
const ZERO_IS_UNSET: [&str; 3] = ["max_attempts", "window", "monitor"];

/// The spec's settings, those of its container first. Its networks must have names.
pub fn settings(spec: &ServiceSpec) -> Vec<Setting> {
    let mut spec = spec.clone();
    if !spec.mode.is_job() {
        let order = spec.update.get_or_insert_default().order;
        spec.rollback.get_or_insert(UpdateConfig { order, ..UpdateConfig::default() });
    }
    let json = serde_json::to_value(skep_rest::ServiceSpec::from(&spec)).unwrap_or_default();
    let mut json = JsonFields::new(&json);
    let mut found = Vec::new();
    render(SERVICE_SETTINGS, &mut json, &mut |key, value| {
        found.push((key.json_path.to_owned(), lines(key, value)));
    });
    let without_key = json.into_value()["TaskTemplate"]["ContainerSpec"]["HostConfig"].take();
    for (name, value) in without_key.as_object().into_iter().flatten() {
        found.push((format!("{CONTAINER}HostConfig.{name}"), fields(&units::key(name), value)));
    }
    found.sort_by_cached_key(|(path, _)| (!path.starts_with(CONTAINER), path.clone()));
    found.into_iter().flat_map(|(_, lines)| lines).collect()
}

fn lines(key: ComposeKey<'_>, value: ComposeValue<'_>) -> Vec<Setting> {
    let line = |item: &str, value: &str| Setting {
        sensitive: key.row.sensitive,
        ..setting(key.path, item, value.into())
    };
    let variable = |entry: &String| {
        let (name, value) = entry.split_once('=').unwrap_or((entry, "(unset)"));
        line(name, value)
    };
    match value {
        ComposeValue::Number(0) | ComposeValue::Nanoseconds(0) if ZERO_IS_UNSET.contains(&key.row.key) => {
            Vec::new()
        }
        ComposeValue::Variables(entries) => entries.iter().map(variable).collect(),
        ComposeValue::Map(map) => map.iter().map(|(name, value)| line(name, value)).collect(),
        ComposeValue::Custom(kind, json, name) => compound(key, kind, &json.remove(name)),
        value => vec![line("", &in_one_line(key, value))],
    }
}

fn in_one_line(key: ComposeKey<'_>, value: ComposeValue<'_>) -> String {
    match value {
        ComposeValue::Text(name) if key.path == "image" => units::image(&name),
        ComposeValue::Text(text) => text,
        ComposeValue::Switch(is_on) => is_on.to_string(),
        ComposeValue::Number(number) => number.to_string(),
        ComposeValue::Nanoseconds(nanos) => compact_duration(Duration::from_nanos(nanos.unsigned_abs())),
        ComposeValue::Bytes(bytes) => exact_size(bytes),
        ComposeValue::NanoCpus(nanos) => units::cpus(nanos.unsigned_abs()),
        ComposeValue::Ratio(ratio) => Value::from(ratio).to_string(),
        ComposeValue::Percent(percent) => format!("{percent}%"),
        ComposeValue::List(words) => words.join(", "),
        ComposeValue::Command(words) | ComposeValue::Variables(words) => units::command(&words),
        ComposeValue::Map(map) => {
            Vec::from_iter(map.iter().map(|(name, value)| format!("{name}={value}"))).join(" ")
        }
        ComposeValue::Custom(Compound::BackupSchedule, json, name) => {
            Vec::from_iter([name, "Zone"].into_iter().filter_map(|name| json.text(name))).join(" ")
        }
        ComposeValue::Custom(Compound::RouteSecret, json, name) => content(&json.remove(name), "Secret").1,
        ComposeValue::Custom(Compound::RedirectPatterns, json, name) => {
            let all = json.remove(name);
            let each = all.as_array().into_iter().flatten().map(|it| {
                let status = it["Status"].as_u64().filter(|status| *status != 0).unwrap_or(308);
                format!("{} to {} ({status})", text(&it["From"]), text(&it["To"]))
            });
            Vec::from_iter(each).join(", ")
        }
        ComposeValue::Custom(_, json, name) => shown(key.path, &json.remove(name)),
    }
}

fn compound(key: ComposeKey<'_>, kind: Compound, value: &Value) -> Vec<Setting> {
    let (field, parts) = (key.path, key.row.parts);
    let items = value.as_array().map_or(&[][..], Vec::as_slice);
    let each = |field: &str, describe: &dyn Fn(&Value) -> (String, String)| {
        items.iter().map(describe).map(|(item, value)| setting(field, &item, value)).collect()
    };
    match kind {
        _ if is_unset(value) => Vec::new(),
        Compound::Mode => mode(value),
        Compound::Hooks | Compound::PreStart => {
            items.iter().zip(1..).flat_map(|(item, number)| step(field, number, parts, item)).collect()
        }
        Compound::Mounts => items.iter().flat_map(mount).collect(),
        Compound::ProjectFiles => each("project_files", &|file| {
            let digest = text(&file["Digest"]);
            let node = file["NodeID"].as_str().map(|id| format!(" on node {id:.12}")).unwrap_or_default();
            (text(&file["Target"]).into(), format!("{}{node}, version {digest:.12}", text(&file["Source"])))
        }),
        Compound::Secrets => each(field, &|file| content(file, "Secret")),
        Compound::Configs => each(field, &|file| content(file, "Config")),
        Compound::Networks => each(field, &|it| {
            let aliases = it["Aliases"].as_array().map(|names| Vec::from_iter(names.iter().map(text)));
            let aliases = aliases.map(|names| format!("as {}", units::command(&names)));
            (text(&it["Target"]).into(), aliases.unwrap_or_else(|| "attached".into()))
        }),
        Compound::Ports => each(field, &port),
        Compound::Routes => items.iter().flat_map(|item| route(field, parts, item)).collect(),
        Compound::VolumePolicies => items.iter().flat_map(|item| volume_policy(parts, item)).collect(),
        Compound::Dependencies => each(field, &|it| {
            let optional = if it["Required"] == false { ", optional" } else { "" };
            (text(&it["Service"]).into(), format!("{}{optional}", text(&it["Condition"])))
        }),
        Compound::Platforms => {
            let all = items.iter().map(|it| format!("{}/{}", text(&it["OS"]), text(&it["Architecture"])));
            vec![setting(field, "", Vec::from_iter(all).join(", "))]
        }
        Compound::ForcedRestarts => fields("forced restarts", value),
        Compound::BackupSchedule
        | Compound::Devices
        | Compound::ExtraHosts
        | Compound::GenericResources
        | Compound::Preferences
        | Compound::Privileges
        | Compound::RedirectPatterns
        | Compound::RouteSecret
        | Compound::Swap
        | Compound::Ulimits => fields(field, value),
    }
}

/// The settings of one item of a list, each with the name of its JSON field.
fn parts_of(rows: &'static [SettingRow], item: &Value) -> Vec<(String, Setting)> {
    let mut found = Vec::new();
    render(rows, &mut JsonFields::new(item), &mut |key, value| {
        let part = Setting { sensitive: key.row.sensitive, ..setting(key.path, "", in_one_line(key, value)) };
        found.extend((!part.value.is_empty()).then(|| (key.json_path.to_owned(), part)));
    });
    found
}

fn sorted_parts_of(rows: &'static [SettingRow], item: &Value) -> impl Iterator<Item = Setting> + use<> {
    BTreeMap::from_iter(parts_of(rows, item)).into_values()
}

/// A line for each field of an object, or one for any other value.
fn fields(field: &str, value: &Value) -> Vec<Setting> {
    match value {
        _ if is_unset(value) => Vec::new(),
        Value::Object(inner) => inner
            .iter()
            .flat_map(|(name, value)| fields(&format!("{field}.{}", units::key(name)), value))
            .collect(),
        _ => vec![setting(field, "", shown(field, value))],
    }
}

fn mode(modes: &Value) -> Vec<Setting> {
    let Some((name, numbers)) = modes.as_object().and_then(|modes| modes.iter().next()) else {
        return Vec::new();
    };
    let keys = [
        ("Replicas", "deploy.replicas"),
        ("TotalCompletions", "deploy.replicas"),
        ("MaxConcurrent", "max_concurrent"),
    ];
    let counts =
        keys.into_iter().filter_map(|(name, key)| Some(setting(key, "", numbers.get(name)?.to_string())));
    [setting("deploy.mode", "", units::key(name).replace('_', "-"))].into_iter().chain(counts).collect()
}

/// A hook, or a step of `pre_start`.
fn step(field: &str, number: usize, rows: &'static [SettingRow], step: &Value) -> Vec<Setting> {
    let line =
        |part: Setting| Setting { item: format!("{number} {}", part.field), field: field.into(), ..part };
    sorted_parts_of(rows, step).map(line).collect()
}

fn volume_policy(rows: &'static [SettingRow], policy: &Value) -> Vec<Setting> {
    let line = |(_, part): (String, Setting)| Setting {
        field: format!("x-skep.{}", part.field.trim_end_matches(".schedule")),
        item: text(&policy["Volume"]).into(),
        ..part
    };
    parts_of(rows, policy).into_iter().map(line).collect()
}

fn mount(mount: &Value) -> Vec<Setting> {
    let target = text(&mount["Target"]);
    let mut parts = vec![match (text(&mount["Type"]), text(&mount["Source"])) {
        ("volume", "") => "anonymous volume".to_owned(),
        ("bind", source) => format!("host path {source}"),
        (kind, source) => format!("{kind} {source}").trim_end().to_owned(),
    }];
    parts.extend((mount["ReadOnly"] == true).then(|| "read-only".to_owned()));
    let mut options = ["VolumeOptions", "BindOptions", "TmpfsOptions"].map(|name| mount[name].clone());
    let driver = options[0].as_object_mut().and_then(|it| it.remove("DriverConfig")).unwrap_or_default();
    options[0].pointer_mut("/Labels").and_then(Value::as_object_mut).into_iter().for_each(|labels| {
        labels.retain(|name, _| !name.starts_with("com.docker.stack."));
    });
    parts.extend(options.iter().map(|options| shown("", options)).filter(|text| !text.is_empty()));
    let driver = Some(shown("", &driver)).filter(|text| !text.is_empty());
    let driver =
        driver.map(|value| Setting { sensitive: true, ..setting("volumes.driver_opts", target, value) });
    [setting("volumes", target, parts.join(", "))].into_iter().chain(driver).collect()
}

/// A route is one setting. Its sensitive parts are others, so that they can be hidden alone.
fn route(field: &str, rows: &'static [SettingRow], route: &Value) -> Vec<Setting> {
    let url = text(&route["URL"]);
    let (sensitive, public): (Vec<_>, Vec<_>) = sorted_parts_of(rows, route).partition(|part| part.sensitive);
    let parts = Vec::from_iter(public.iter().map(|part| format!("{}: {}", part.field, part.value)));
    let value = if parts.is_empty() { "served".to_owned() } else { parts.join(", ") };
    let apart =
        |part: Setting| Setting { field: format!("{field}.{}", part.field), item: url.into(), ..part };
    [setting(field, url, value)].into_iter().chain(sensitive.into_iter().map(apart)).collect()
}

fn content(reference: &Value, kind: &str) -> (String, String) {
    let (file, mut parts) = (&reference["File"], vec![text(&reference[format!("{kind}Name")]).to_owned()]);
    parts.extend(reference[format!("{kind}Version")].as_u64().map(|version| format!("version {version}")));
    let (user, group) = (text(&file["UID"]), text(&file["GID"]));
    parts.extend(
        [user, group].iter().any(|id| !matches!(*id, "" | "0")).then(|| format!("owner {user}:{group}")),
    );
    parts.extend(file["Mode"].as_u64().filter(|mode| *mode != 0o444).map(|mode| format!("mode 0{mode:o}")));
    (text(&file["Name"]).into(), parts.join(", "))
}

fn port(port: &Value) -> (String, String) {
    let (target, address) = (&port["TargetPort"], text(&port["HostIP"]));
    let published = port["PublishedPort"].as_u64().filter(|port| *port != 0).map(|port| port.to_string());
    let published = published.unwrap_or_else(|| format!("any for {target}"));
    let item = format!(
        "{address}{}{published}/{}",
        if address.is_empty() { "" } else { ":" },
        text(&port["Protocol"])
    );
    (item, format!("to port {target}{}", if port["PublishMode"] == "host" { ", host mode" } else { "" }))
}

/// Any value in one line.
fn shown(field: &str, value: &Value) -> String {
    let parts: Vec<String> = match value {
        Value::Null => Vec::new(),
        Value::String(text) => vec![text.clone()],
        Value::Array(items) => items.iter().map(|item| shown(field, item)).collect(),
        Value::Object(fields) => {
            let set = fields
                .iter()
                .map(|(name, value)| (units::key(name), value))
                .filter(|(_, value)| !is_unset(value));
            set.map(|(key, value)| format!("{key}: {}", shown(&key, value))).collect()
        }
        Value::Bool(_) | Value::Number(_) => vec![units::number(field, value)],
    };
    parts.join(", ")
}

fn is_unset(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::Bool(is_on) => !is_on,
        Value::Number(number) => number.as_f64() == Some(0.0),
        Value::String(text) => text.is_empty(),
        Value::Array(items) => items.is_empty(),
        Value::Object(fields) => fields.is_empty(),
    }
}

fn setting(field: &str, item: &str, value: String) -> Setting {
    Setting { field: field.into(), item: item.into(), value, sensitive: false }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
