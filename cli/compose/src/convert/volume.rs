//! Converts `volumes` of a service.

use skep_model::units::parse_bytes;
use skep_model::{
    BACKUP_EXCLUDE_LABEL, BACKUP_INCLUDE_LABEL, DISPOSABLE_LABEL, Labels, Mount, MountKind, Propagation,
    Recursion, ServiceSpec, VolumeMount,
};

use super::content::mode;
use super::environment::labels;
use super::volume_names::VolumeNames;
use crate::caller::Dialect;
use crate::reader::{Diagnostics, Field};

pub(super) fn volumes(
    field: &Field<'_>,
    names: &VolumeNames,
    dialect: Dialect,
    out: &mut Diagnostics,
) -> Vec<Mount> {
    let items = field.items(out);
    items.iter().for_each(|item| warn_of_difference(item, dialect, out));
    items.iter().filter_map(|item| volume(item, names, out)).collect()
}

/// Reads the keys below a service's `x-skep` that list paths in its containers.
pub(super) fn marked_paths(extension: &Field<'_>, spec: &mut ServiceSpec, out: &mut Diagnostics) {
    // Whoever reads the other keys reports what is wrong with the mapping.
    for entry in extension.entries(&mut Diagnostics::default()) {
        let label = match entry.key {
            "disposable" => DISPOSABLE_LABEL,
            "backup_include" => BACKUP_INCLUDE_LABEL,
            "backup_exclude" => BACKUP_EXCLUDE_LABEL,
            _ => continue,
        };
        let in_container = |path: &str| match path.starts_with('/') && !path.contains(':') {
            true => Ok(path.to_owned()),
            false => Err(format!(
                "'{path}' is not a path in the container: use the mount's target, such as /var/cache/app"
            )),
        };
        let paths = Vec::from_iter(entry.items(out).iter().filter_map(|item| item.parsed(out, in_container)));
        if !paths.is_empty() {
            spec.labels.insert(label.into(), paths.join(":"));
        }
    }
}

/// Warns where a mount does less than it would with Compose.
fn warn_of_difference(item: &Field<'_>, dialect: Dialect, out: &mut Diagnostics) {
    let creates = item.node.get("bind").and_then(|bind| bind.text_at("create_host_path")) == Some("true");
    if creates && dialect == Dialect::Stack {
        item.warn(out, "create_host_path has no effect: only 'skep up' creates directories");
    }
}

#[derive(Default)]
struct MountParts {
    kind: Option<String>,
    source: Option<String>,
    target: Option<String>,
    read_only: bool,
    size_bytes: Option<u64>,
    mode: Option<u32>,
    propagation: Propagation,
    recursion: Recursion,
    no_copy: bool,
    subpath: String,
    labels: Labels,
    /// The mount type whose options are given.
    options: Option<&'static str>,
}

fn volume(item: &Field<'_>, names: &VolumeNames, out: &mut Diagnostics) -> Option<Mount> {
    let before = out.all.len();
    let mut parts = MountParts::default();
    for entry in item.entries(out) {
        match entry.key {
            "type" => parts.kind = entry.text(out),
            "source" => parts.source = source(&entry, out),
            "target" => parts.target = entry.text(out),
            "read_only" => parts.read_only = entry.switch(out).unwrap_or_default(),
            "tmpfs" => tmpfs(&entry, &mut parts, out),
            "bind" => bind(&entry, &mut parts, out),
            "volume" => of_volume(&entry, &mut parts, out),
            _ => {}
        }
    }
    let (values, bytes) = parts.source.as_deref().map(|name| names.size(name)).unwrap_or_default();
    if out.all.len() > before || !item.spend(out, values, bytes) {
        return None;
    }
    mount(parts, names).map_err(|message| item.refuse(out, message)).ok()
}

fn source(field: &Field<'_>, out: &mut Diagnostics) -> Option<String> {
    let text = field.text(out)?;
    if text.is_empty() {
        let kept = "data in it is lost with each update";
        field.warn(out, format!("is empty, so the volume has no name and {kept}"));
        return None;
    }
    Some(text)
}

fn tmpfs(field: &Field<'_>, parts: &mut MountParts, out: &mut Diagnostics) {
    parts.options = Some("tmpfs");
    for entry in field.entries(out) {
        match entry.key {
            "size" => parts.size_bytes = entry.parsed(out, parse_bytes),
            "mode" => parts.mode = mode(&entry, out),
            _ => {}
        }
    }
}

fn bind(field: &Field<'_>, parts: &mut MountParts, out: &mut Diagnostics) {
    parts.options = Some("bind");
    for entry in field.entries(out) {
        match entry.key {
            "propagation" => {
                let found = entry.parsed(out, |word| word.parse().map_err(|error| format!("{error}")));
                parts.propagation = found.unwrap_or_default();
            }
            "recursive" => {
                parts.recursion = match entry.text(out).as_deref() {
                    None | Some("enabled") => Recursion::Enabled,
                    Some("disabled") => Recursion::Disabled,
                    Some("writable") => Recursion::Writable,
                    Some("readonly") => Recursion::ReadOnly,
                    Some(other) => {
                        let known = "use enabled, disabled, writable or readonly";
                        entry.refuse(out, format!("'{other}' is not known: {known}"));
                        Recursion::Enabled
                    }
                }
            }
            _ => {}
        }
    }
}

fn of_volume(field: &Field<'_>, parts: &mut MountParts, out: &mut Diagnostics) {
    parts.options = Some("volume");
    for entry in field.entries(out) {
        match entry.key {
            "nocopy" => parts.no_copy = entry.switch(out).unwrap_or_default(),
            "subpath" => parts.subpath = entry.text(out).unwrap_or_default(),
            "labels" => parts.labels = labels(&entry, out),
            _ => {}
        }
    }
}

fn mount(parts: MountParts, names: &VolumeNames) -> Result<Mount, String> {
    let target = parts.target.ok_or("the path in the container is missing: add 'target: /path'")?;
    let kind = parts.kind.ok_or("the type is missing: add 'type: volume', 'type: bind' or 'type: tmpfs'")?;
    if let Some(other) = parts.options.filter(|other| *other != kind) {
        return Err(format!("'{other}' is for type {other} only: remove it"));
    }
    let kind = match kind.as_str() {
        "bind" => {
            let source = parts.source.ok_or("the path on the node is missing: add 'source: /path'")?;
            MountKind::Bind { source, propagation: parts.propagation, recursion: parts.recursion }
        }
        "tmpfs" if parts.source.is_some() => return Err("a tmpfs has no source: remove it".into()),
        "tmpfs" => MountKind::Tmpfs { size_bytes: parts.size_bytes, mode: parts.mode, options: Vec::new() },
        "volume" => {
            let declared = parts.source.map(|name| names.find(&name)).transpose()?.unwrap_or_default();
            let labels = declared.labels.into_iter().chain(parts.labels).collect();
            MountKind::Volume(VolumeMount {
                no_copy: parts.no_copy,
                subpath: parts.subpath,
                labels,
                ..declared
            })
        }
        other => return Err(format!("type '{other}' is not supported: use volume, bind or tmpfs")),
    };
    Ok(Mount { target, kind, read_only: parts.read_only })
}
