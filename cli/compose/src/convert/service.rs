//! Converts a service.

use skep_model::units::parse_duration;
use skep_model::{ContainerSpec, Platform, STACK_LABEL, ServiceMode, ServiceSpec};

use super::build::{image_name, warn_of_contexts};
use super::declared::DeclaredObjects;
use super::dependency::dependencies;
use super::deploy::deploy;
use super::environment::{environment, keep_braces, labels};
use super::host_settings::{host_settings, reserved_devices};
use super::isolation::isolation;
use super::network_mode::network_mode;
use super::port::ports;
use super::process::{logging, process};
use super::release::release;
use super::resources::ContainerLimits;
use super::restart::restart;
use super::route::routes;
use super::static_address::static_addresses;
use super::tmpfs::tmpfs;
use super::volume::{marked_paths, volumes};
use crate::caller::{Caller, Dialect};
use crate::keys::EXTENSION;
use crate::reader::{Diagnostics, Field};

/// Label in which Docker's tools keep the image's name as written in the file.
const IMAGE_LABEL: &str = "com.docker.stack.image";

/// Other services reach it by its key, so that must be a name in DNS.
fn check_key(field: &Field<'_>, out: &mut Diagnostics) {
    let (length, most) = (field.key.len(), skep_model::limits::NAME_BYTES_MAX);
    if length > most {
        field.refuse_key(
            out,
            format!("the name has {length} characters, and DNS allows at most {most}: choose a shorter one"),
        );
    }
}

/// Reads one service. `names` are the sorted keys of all services in the file.
pub(super) fn service(
    field: &Field<'_>,
    caller: Caller<'_>,
    (declared, names): (&mut DeclaredObjects, &[&str]),
    out: &mut Diagnostics,
) -> ServiceSpec {
    let mut spec = ServiceSpec { name: caller.full_name(field.key), ..ServiceSpec::default() };
    check_key(field, out);
    let entries = field.entries(out);
    let find = |key: &str| entries.iter().find(|entry| entry.key == key);
    for entry in &entries {
        match entry.key {
            "ports" => spec.endpoint.ports = ports(entry, out),
            "logging" => logging(entry, &mut spec, out),
            "depends_on" => spec.depends_on = dependencies(entry, caller, names, out),
            "platform" => spec.task.placement.platforms.extend(platform(entry, out)),
            "scale" => {
                spec.mode = ServiceMode::Replicated { replicas: entry.number(out).unwrap_or_default() };
            }
            _ => container(entry, &mut spec.task.container, (caller, declared), out),
        }
    }
    // Keys of `deploy` override the keys for single containers.
    let deployed = find("deploy").is_some_and(|entry| entry.node.entry("restart_policy").is_some());
    restart(find("restart").filter(|_| !deployed), &mut spec.task.restart, out);
    ContainerLimits::read(&entries, out).apply(&mut spec.task.resources);
    if let Some(entry) = find("deploy") {
        deploy(entry, &mut spec, out);
        reserved_devices(entry, caller.dialect, &mut spec.task.container.host_settings, out);
    }
    if let Some(entry) = find("build") {
        warn_of_contexts(entry, out);
    }
    release(&entries, &mut spec, caller, out);
    routes(&entries, &mut spec, declared, out);
    if let Some(entry) = find(EXTENSION) {
        marked_paths(entry, &mut spec, out);
    }
    spec.volume_policies = declared.volumes.policies_of(&spec);
    if spec.task.container.image.is_empty() && find("build").is_some_and(|entry| !entry.node.is_null()) {
        spec.task.container.image = image_name(caller, field.key);
    }
    spec.task.networks =
        declared.networks.attach(find("networks"), field.key, &mut spec.task.network_mode, out);
    network_mode(&entries, &mut spec, caller, names, out);
    if let Some(entry) = find("mac_address").filter(|entry| !entry.node.is_empty()) {
        match spec.task.networks.first_mut() {
            Some(first) => first.options.extend(super::network::link_options(field, caller.dialect, out)),
            None => entry.warn(out, "has no effect: the service has no network of its own"),
        }
    }
    if let Some(entry) = find("entrypoint").filter(|_| caller.dialect == Dialect::Compose) {
        clear_entrypoint(entry, &mut spec.task.container, out);
    }
    let stack = (STACK_LABEL.to_owned(), caller.project.to_owned());
    spec.task.container.labels.extend([stack.clone()]);
    spec.labels.extend([stack, (IMAGE_LABEL.to_owned(), spec.task.container.image.clone())]);
    if let Some(entry) = find("networks") {
        static_addresses(entry, &mut spec, caller.dialect, out);
    }
    if caller.dialect == Dialect::Compose {
        keep_braces(find("environment").unwrap_or(field), &mut spec, out);
    }
    spec
}

fn container(
    entry: &Field<'_>,
    spec: &mut ContainerSpec,
    (caller, declared): (Caller<'_>, &DeclaredObjects),
    out: &mut Diagnostics,
) {
    if process(entry, spec, caller, out)
        || isolation(entry, spec, caller, out)
        || host_settings(entry, &mut spec.host_settings, out)
    {
        return;
    }
    match entry.key {
        "image" => spec.image = entry.text(out).unwrap_or_default(),
        "command" => spec.command = entry.command(caller.dialect, out),
        "entrypoint" => spec.entrypoint = entry.command(caller.dialect, out),
        "environment" => spec.environment = environment(entry, caller, out),
        "hostname" => spec.hostname = entry.text(out).unwrap_or_default(),
        "user" => spec.user = entry.word(out).unwrap_or_default(),
        "working_dir" => spec.working_directory = entry.text(out).unwrap_or_default(),
        "labels" => spec.labels = labels(entry, out),
        "stop_signal" => spec.stop_signal = entry.word(out).unwrap_or_default(),
        "stop_grace_period" => spec.stop_grace = entry.parsed(out, parse_duration),
        "volumes" => spec.mounts.extend(volumes(entry, &declared.volumes, caller.dialect, out)),
        "tmpfs" => spec.mounts.extend(tmpfs(entry, out)),
        "secrets" => spec.secrets = declared.secrets.references(entry, out),
        "configs" => spec.configs = declared.configs.references(entry, out),
        _ => {}
    }
}

/// For Compose, an empty entrypoint removes the image's. A spec says that by having its command as the entrypoint.
fn clear_entrypoint(field: &Field<'_>, spec: &mut ContainerSpec, out: &mut Diagnostics) {
    if field.node.is_null() || spec.entrypoint.iter().any(|word| !word.is_empty()) {
        return;
    }
    spec.entrypoint = std::mem::take(&mut spec.command);
    if spec.entrypoint.is_empty() {
        field.warn(out, "has no effect without 'command': add it, or the image's entrypoint is used");
    }
}

/// Parses `OS[/ARCHITECTURE[/VARIANT]]`. The variant is ignored, because nodes do not report theirs.
fn platform(field: &Field<'_>, out: &mut Diagnostics) -> Option<Platform> {
    let text = field.text(out)?;
    let (os, rest) = text.split_once('/').unwrap_or((&text, ""));
    let architecture = rest.split('/').next().unwrap_or_default();
    Some(Platform { os: os.to_owned(), architecture: architecture.to_owned() })
}
