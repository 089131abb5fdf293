//! How far a container is isolated from its node: namespaces, devices, seccomp. Fills this part of the
//! keeper's configuration from the spec.

use std::fs;
use std::os::unix::fs::FileTypeExt;
use std::path::{Path, PathBuf};

use skep_keeper::config::{
    Bind, ContainerConfig, Device, DeviceKind, DeviceRule, Mount, Network, NodeNamespaces, Seccomp,
};
use skep_model::{ContainerSpec, NamespaceMode, SeccompMode};

use crate::error::EngineError;

/// Names below `/dev` that each container has for itself, or that belong to the node's terminals.
const OWN_DEVICES: [&str; 8] = ["pts", "shm", "fd", "mqueue", "console", "ptmx", "tty", "hugepages"];
/// How deep below `/dev` devices are searched.
const DEPTH_MAX: u32 = 6;

/// Removes the isolation that the spec does not want.
///
/// # Errors
/// When a device does not exist.
pub(crate) fn apply(
    config: &mut ContainerConfig,
    spec: &ContainerSpec,
    on_host_network: bool,
) -> Result<(), EngineError> {
    let host = |mode: NamespaceMode| mode == NamespaceMode::Host;
    config.node_namespaces =
        NodeNamespaces { pid: host(spec.pid_mode), ipc: host(spec.ipc_mode), uts: host(spec.uts_mode) };
    if host(spec.ipc_mode) {
        config.mounts.push(Mount::Bind(Bind::new("/dev/shm", "/dev/shm")));
    }
    if spec.shm_bytes != 0 {
        config.shm_size_bytes = spec.shm_bytes;
    }
    if on_host_network {
        config.network = Network::Host;
    }
    if spec.seccomp == SeccompMode::Unconfined || spec.privileged {
        config.seccomp = Seccomp::Unconfined;
    }
    for device in &spec.devices {
        let (source, target) = (Path::new(&device.source), Path::new(&device.target));
        let found = devices(source, target, &device.permissions);
        if found.is_empty() {
            return Err(EngineError::Device(format!("{} is not a device of this node", device.source)));
        }
        config.devices.extend(found);
    }
    if spec.privileged {
        config.masked_paths.clear();
        config.readonly_paths.clear();
        let every = DeviceRule { kind: DeviceKind::All, major: None, minor: None, access: "rwm".into() };
        config.resources.device_rules.push(every);
        renew_devices(config);
    }
    Ok(())
}

/// Gives a privileged container the devices that the node has now. Does nothing for others.
pub(crate) fn renew_devices(config: &mut ContainerConfig) {
    if !config.resources.device_rules.iter().any(|rule| rule.kind == DeviceKind::All) {
        return;
    }
    config.devices.retain(|device| device.host_path.exists());
    let known: Vec<PathBuf> = config.devices.iter().map(|device| device.path.clone()).collect();
    let all = devices(Path::new("/dev"), Path::new("/dev"), "rwm");
    config.devices.extend(all.into_iter().filter(|device| !known.contains(&device.path)));
}

/// The device at this path, or all devices in this directory.
fn devices(source: &Path, target: &Path, access: &str) -> Vec<Device> {
    let mut found = Vec::new();
    collect(source, target, access, 0, &mut found);
    found
}

fn collect(source: &Path, target: &Path, access: &str, depth: u32, found: &mut Vec<Device>) {
    // A symbolic link that was named itself, such as /dev/cdrom, is followed. Links within a directory are
    // skipped: their targets are found anyway.
    let metadata = if depth == 0 { fs::metadata(source) } else { fs::symlink_metadata(source) };
    let Ok(kind) = metadata.map(|metadata| metadata.file_type()) else { return };
    if kind.is_char_device() || kind.is_block_device() {
        found.push(Device { host_path: source.into(), path: target.into(), access: access.to_owned() });
        return;
    }
    if !kind.is_dir() || depth == DEPTH_MAX {
        return;
    }
    let Ok(entries) = fs::read_dir(source) else { return };
    for entry in entries.flatten() {
        let name = entry.file_name();
        if !OWN_DEVICES.iter().any(|own| name == *own) {
            collect(&source.join(&name), &target.join(&name), access, depth + 1, found);
        }
    }
}

#[cfg(test)]
mod tests {
    use skep_keeper::config::{LogConfig, ProcessConfig, RootFs};
    use skep_model::Device as Wanted;

    use super::*;

    fn config() -> ContainerConfig {
        let root = RootFs { lower: Vec::new(), upper: "/u".into(), work: "/w".into(), readonly: false };
        let log = LogConfig { path: "/dev/null".into(), size_max_bytes: 0, files_max: 1 };
        ContainerConfig::new("one", root, ProcessConfig::new(["true"]), log)
    }

    #[test]
    fn nothing_wanted_is_nothing_lifted() {
        let mut config = config();
        apply(&mut config, &ContainerSpec::default(), false).unwrap();
        assert_eq!(config, self::config());
    }

    #[test]
    fn a_privileged_container_has_the_nodes_devices_once() {
        let mut config = config();
        let null = Wanted { source: "/dev/null".into(), target: "/dev/null".into(), permissions: "r".into() };
        let spec = ContainerSpec { privileged: true, devices: vec![null], ..ContainerSpec::default() };
        apply(&mut config, &spec, true).unwrap();
        let nulls = config.devices.iter().filter(|device| device.path == Path::new("/dev/null")).count();
        assert_eq!((nulls, &config.seccomp, config.network), (1, &Seccomp::Unconfined, Network::Host));
        assert!(config.masked_paths.is_empty() && config.readonly_paths.is_empty());
        assert!(!config.devices.iter().any(|device| device.path.starts_with("/dev/pts")));
        // A device may be gone when the container is started again.
        let all = config.devices.len();
        config.devices[1].host_path = "/dev/pulled-out".into();
        config.devices[1].path = "/dev/pulled-out".into();
        renew_devices(&mut config);
        assert_eq!(config.devices.len(), all);
        assert!(config.devices.iter().all(|device| device.host_path.exists()));
    }

    #[test]
    fn namespaces_and_memory_are_passed_on() {
        let mut config = config();
        let spec = ContainerSpec {
            pid_mode: NamespaceMode::Host,
            ipc_mode: NamespaceMode::Host,
            shm_bytes: 5,
            ..ContainerSpec::default()
        };
        apply(&mut config, &spec, false).unwrap();
        assert_eq!(config.node_namespaces, NodeNamespaces { pid: true, ipc: true, uts: false });
        assert_eq!((config.shm_size_bytes, config.mounts.len()), (5, 1));
    }

    #[test]
    fn a_device_that_is_not_there_is_named() {
        let device =
            Wanted { source: "/dev/nosuch".into(), target: "/dev/x".into(), permissions: "rw".into() };
        let spec = ContainerSpec { devices: vec![device], ..ContainerSpec::default() };
        let refused = apply(&mut config(), &spec, false).unwrap_err().to_string();
        assert_eq!(refused, "/dev/nosuch is not a device of this node");
    }
}
