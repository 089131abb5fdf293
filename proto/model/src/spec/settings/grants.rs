//! Which values a stack may use only with a grant. The table's column for grants names these functions.

use super::expand::is_set;
use crate::{
    Device, GenericCount, Grant, GrantKind, Labels, LinkOptions, Mount, MountKind, Propagation, Recursion,
    ServiceNetwork, Ulimit, VolumeMount, clean_path,
};

/// The capabilities that a container has anyway.
const CAPABILITIES: [&str; 14] = [
    "CHOWN",
    "DAC_OVERRIDE",
    "FSETID",
    "FOWNER",
    "MKNOD",
    "NET_RAW",
    "SETGID",
    "SETUID",
    "SETFCAP",
    "SETPCAP",
    "NET_BIND_SERVICE",
    "SYS_CHROOT",
    "KILL",
    "AUDIT_WRITE",
];
/// The sysctls that cannot affect other containers or the host, as in Kubernetes' Pod Security Standards.
const SYSCTLS: [&str; 12] = [
    "kernel.shm_rmid_forced",
    "net.ipv4.ip_local_port_range",
    "net.ipv4.ip_local_reserved_ports",
    "net.ipv4.ip_unprivileged_port_start",
    "net.ipv4.ping_group_range",
    "net.ipv4.tcp_syncookies",
    "net.ipv4.tcp_keepalive_time",
    "net.ipv4.tcp_keepalive_intvl",
    "net.ipv4.tcp_keepalive_probes",
    "net.ipv4.tcp_fin_timeout",
    "net.ipv4.tcp_rmem",
    "net.ipv4.tcp_wmem",
];
/// The ulimits that need no grant. The others give real-time or higher priorities, or memory of the kernel.
const ULIMITS: [&str; 10] =
    ["nofile", "nproc", "core", "stack", "memlock", "fsize", "data", "as", "cpu", "rss"];
/// The drivers that keep lines on the node. For the others, the daemon connects to an address.
const LOG_DRIVERS: [&str; 4] = ["", "json-file", "local", "none"];
const APPARMOR_PROFILES: [&str; 3] = ["", "skep-default", "docker-default"];
/// With fewer, whoever deploys could ruin a volume and then push out all its backups with new ones.
pub const DAILY_BACKUPS_MIN: u32 = 7;

/// Any value is allowed.
pub(super) fn free<T>(_: &T) -> Option<Grant> {
    None
}

/// It depends on what the stack owns, so `manager/src/access` decides.
pub(super) fn by_ownership<T>(_: &T) -> Option<Grant> {
    None
}

/// Any value but the default needs this one of [`Grant::SETTINGS`].
pub(super) fn grant<T: Default + PartialEq>(value: &T, name: &str) -> Option<Grant> {
    setting(name, is_set(value))
}

pub(super) fn grant_if<T>(value: &T, name: &str, is_needed: impl Fn(&T) -> bool) -> Option<Grant> {
    setting(name, is_needed(value))
}

/// Any item needs the grant for a device of this name.
pub(super) fn device<T>(items: &[T], name: &str) -> Option<Grant> {
    (!items.is_empty()).then(|| Grant::new(GrantKind::Device, name))
}

pub(super) fn of_devices(devices: &[Device]) -> impl Iterator<Item = Grant> {
    devices.iter().map(|device| Grant::new(GrantKind::Device, &format!("/{}", clean_path(&device.source))))
}

pub(super) fn of_generic_resources(resources: &[GenericCount]) -> impl Iterator<Item = Grant> {
    resources.iter().map(|resource| Grant::new(GrantKind::Device, &resource.kind))
}

pub(super) fn of_capabilities(names: &[String]) -> impl Iterator<Item = Grant> {
    let grants = names.iter().map(|name| Grant::new(GrantKind::Capability, name));
    grants.filter(|grant| !CAPABILITIES.contains(&grant.value.as_str()))
}

pub(super) fn of_sysctls(sysctls: &Labels) -> impl Iterator<Item = Grant> {
    let names = sysctls.keys().filter(|name| !SYSCTLS.contains(&name.as_str()));
    names.map(|name| Grant::new(GrantKind::Sysctl, name))
}

/// The sysctls of links. The networks themselves are a matter of ownership.
pub(super) fn of_networks(networks: &[ServiceNetwork]) -> impl Iterator<Item = Grant> {
    let links = networks.iter().filter_map(|network| LinkOptions::read(&network.options).ok());
    links.flat_map(|link| link.sysctls).map(|(name, _)| Grant::new(GrantKind::Sysctl, &name))
}

pub(super) fn of_ulimits(ulimits: &[Ulimit]) -> Option<Grant> {
    setting("ulimits", ulimits.iter().any(|limit| !ULIMITS.contains(&limit.name.as_str())))
}

pub(super) fn of_apparmor(profile: &str) -> Option<Grant> {
    setting("security_opt", !APPARMOR_PROFILES.contains(&profile))
}

pub(super) fn of_log_driver(name: &str) -> Option<Grant> {
    setting("logging", !LOG_DRIVERS.contains(&name))
}

pub(super) fn of_mounts(mounts: &[Mount]) -> impl Iterator<Item = Grant> {
    mounts.iter().flat_map(of_mount)
}

/// Takes the mount apart without `..`, so that a new field does not compile until it has its place here.
fn of_mount(Mount { kind, read_only, target: _ }: &Mount) -> Vec<Grant> {
    match kind {
        MountKind::Bind { source, propagation, recursion } => {
            let is_shared = matches!(propagation, Propagation::Shared | Propagation::RShared);
            let writes = !read_only || *recursion == Recursion::Writable;
            // The slash keeps a path that itself ends in `:ro` or `:rw` from being read as one with a mode.
            let path = Grant::new(GrantKind::Bind, &format!("{source}{}", if writes { "/" } else { "/:ro" }));
            let looks_like_mode = source.trim_end_matches('/').ends_with(":ro");
            setting("privileged", is_shared || looks_like_mode).into_iter().chain([path]).collect()
        }
        // With `o: bind`, a volume is any path of the host.
        MountKind::Volume(VolumeMount { driver, options, name: _, no_copy: _, subpath: _, labels: _ }) => {
            Vec::from_iter(setting(
                "driver_opts",
                !options.is_empty() || !matches!(driver.as_str(), "" | "local"),
            ))
        }
        MountKind::Tmpfs { options, size_bytes: _, mode: _ } => {
            Vec::from_iter(setting("security_opt", options.iter().any(|option| option == "dev")))
        }
    }
}

fn setting(name: &str, is_needed: bool) -> Option<Grant> {
    is_needed.then(|| Grant::new(GrantKind::Setting, name))
}
