//! Converts the keys that say what a container shares with its node.

use skep_model::units::parse_bytes;
use skep_model::{ContainerSpec, Device, NamespaceMode, PullPolicy, SeccompMode, VendorDevice};

use crate::caller::Caller;
use crate::reader::{Diagnostics, Field};

/// Docker's default seccomp profile has 13 KiB.
const PROFILE_BYTES_MAX: u64 = 128 << 10;

/// Reads one of these keys. Returns false if the key is a different one.
pub(super) fn isolation(
    entry: &Field<'_>,
    spec: &mut ContainerSpec,
    caller: Caller<'_>,
    out: &mut Diagnostics,
) -> bool {
    match entry.key {
        "privileged" => spec.privileged = entry.switch(out).unwrap_or_default(),
        "devices" => {
            for item in entry.items(out) {
                match item
                    .text(&mut Diagnostics::default())
                    .filter(|text| !text.starts_with('/') && text.contains('='))
                {
                    Some(name) => spec.host_settings.vendor_devices.push(VendorDevice::Named(name)),
                    None => spec.devices.extend(device(&item, out)),
                }
            }
        }
        "shm_size" => spec.shm_bytes = entry.parsed(out, parse_bytes).unwrap_or_default(),
        "pid" => spec.pid_mode = namespace(entry, out),
        "ipc" => spec.ipc_mode = namespace(entry, out),
        "uts" => spec.uts_mode = namespace(entry, out),
        // Containers never have their own user namespace, so `host` is always the case.
        "userns_mode" => drop(namespace(entry, out)),
        "security_opt" => entry.items(out).iter().for_each(|item| security(item, spec, caller, out)),
        "pull_policy" => spec.pull = pull_policy(entry, out),
        _ => return false,
    }
    true
}

fn namespace(field: &Field<'_>, out: &mut Diagnostics) -> NamespaceMode {
    match field.text(out).as_deref() {
        Some("host") => return NamespaceMode::Host,
        None | Some("" | "private" | "shareable") => {}
        Some(other) => field.warn(out, format!("'{other}' has no effect: only 'host' has one")),
    }
    NamespaceMode::Own
}

/// A device as `SOURCE[:TARGET][:rwm]`, or a mapping with these parts.
fn device(item: &Field<'_>, out: &mut Diagnostics) -> Option<Device> {
    let mut device = Device { permissions: "rwm".to_owned(), ..Device::default() };
    if item.is_mapping() {
        for entry in item.entries(out) {
            match entry.key {
                "source" => device.source = entry.text(out)?,
                "target" => device.target = entry.text(out)?,
                "permissions" => device.permissions = entry.text(out)?,
                _ => {}
            }
        }
    } else {
        let text = item.text(out)?;
        let mut parts = text.split(':');
        device.source = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let place = if part.starts_with('/') { &mut device.target } else { &mut device.permissions };
            part.clone_into(place);
        }
    }
    if device.target.is_empty() {
        device.target.clone_from(&device.source);
    }
    Some(device)
}

/// An option as `NAME=VALUE`, or with a colon as in older files.
fn security(item: &Field<'_>, spec: &mut ContainerSpec, caller: Caller<'_>, out: &mut Diagnostics) {
    let Some(text) = item.text(out) else { return };
    match text.split_once(['=', ':']).unwrap_or((&text, "true")) {
        ("no-new-privileges", value) => spec.no_new_privileges = value == "true",
        ("seccomp", "unconfined") => spec.seccomp = SeccompMode::Unconfined,
        ("seccomp", "builtin" | "default") => spec.seccomp = SeccompMode::Default,
        ("seccomp", path) if text != "seccomp" => match seccomp_profile(path, caller) {
            Ok(profile) => spec.host_settings.seccomp_profile = Some(profile),
            Err(reason) => item.refuse(out, reason),
        },
        ("apparmor", profile) if text != "apparmor" => profile.clone_into(&mut spec.apparmor),
        // Skep uses no SELinux labels, so there is nothing to turn off.
        ("label", "disable") => {}
        _ => item.warn(
            out,
            format!("'{text}' has no effect: use no-new-privileges, seccomp=FILE, seccomp=unconfined or apparmor=PROFILE"),
        ),
    }
}

/// The profile travels in the spec, because other nodes do not have the file.
fn seccomp_profile(path: &str, caller: Caller<'_>) -> Result<String, String> {
    let text = caller.text(&caller.absolute(path), PROFILE_BYTES_MAX).map_err(|error| error.to_string())?;
    let profile = serde_json::from_str::<serde_json::Map<_, _>>(&text);
    let profile = profile.map_err(|error| format!("{path} is not a seccomp profile in JSON: {error}"))?;
    Ok(serde_json::Value::Object(profile).to_string())
}

fn pull_policy(field: &Field<'_>, out: &mut Diagnostics) -> PullPolicy {
    let Some(word) = field.text(out) else { return PullPolicy::Missing };
    pull_policy_named(&word).unwrap_or_else(|| {
        field.warn(out, format!("'{word}' has no effect: use always, missing or never"));
        PullPolicy::Missing
    })
}

pub(crate) fn pull_policy_named(word: &str) -> Option<PullPolicy> {
    if word == "if_not_present" { Some(PullPolicy::Missing) } else { word.parse().ok() }
}
