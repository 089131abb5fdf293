//! Adds what a device needs to the keeper's configuration of a container. Does no I/O.

use skep_keeper::config::{Bind, ContainerConfig, Device, Hook, Mount, Propagation, Recursion};

use super::error::CdiError;
use super::file::{CdiHook, CdiMount, DeviceNode, Edits};

/// Applies the edits.
///
/// # Errors
/// What a container cannot have.
pub(super) fn apply(edits: &Edits, config: &mut ContainerConfig) -> Result<(), CdiError> {
    if !edits.net_devices.is_empty() {
        return Err(CdiError::NetDevices);
    }
    for entry in &edits.env {
        let name = entry.split('=').next().unwrap_or_default();
        config.process.env.retain(|known| known.split('=').next() != Some(name));
        config.process.env.push(entry.clone());
    }
    config.devices.extend(edits.device_nodes.iter().map(device));
    config.process.additional_groups.extend(edits.additional_gids.iter().map(ToString::to_string));
    for wanted in &edits.mounts {
        config.mounts.push(mount(wanted)?);
    }
    for wanted in &edits.hooks {
        config.hooks.push(hook(wanted)?);
    }
    Ok(())
}

fn device(node: &DeviceNode) -> Device {
    let host_path = if node.host_path.is_empty() { &node.path } else { &node.host_path };
    let access = if node.permissions.is_empty() { "rwm" } else { &node.permissions };
    Device { host_path: host_path.into(), path: node.path.clone().into(), access: access.to_owned() }
}

fn mount(mount: &CdiMount) -> Result<Mount, CdiError> {
    let has = |words: &[&str]| mount.options.iter().any(|option| words.contains(&option.as_str()));
    match mount.kind.as_str() {
        "" | "bind" | "none" => {}
        "tmpfs" => {
            let size = mount
                .options
                .iter()
                .find_map(|option| skep_model::units::parse_whole_bytes(option.strip_prefix("size=")?));
            return Ok(Mount::Tmpfs {
                target: mount.container_path.clone().into(),
                size_bytes: size,
                mode: None,
                options: if has(&["ro"]) { vec!["ro".into()] } else { Vec::new() },
            });
        }
        other => return Err(CdiError::MountType(other.to_owned())),
    }
    Ok(Mount::Bind(Bind {
        readonly: has(&["ro"]),
        recursion: if has(&["rbind"]) { Recursion::ReadOnly } else { Recursion::None },
        propagation: if has(&["slave", "rslave"]) {
            Propagation::Slave
        } else if has(&["shared", "rshared"]) {
            Propagation::Shared
        } else {
            Propagation::Private
        },
        ..Bind::new(&mount.host_path, &mount.container_path)
    }))
}

fn hook(hook: &CdiHook) -> Result<Hook, CdiError> {
    if hook.hook_name != "createContainer" {
        return Err(CdiError::Hook { name: hook.hook_name.clone(), path: hook.path.clone() });
    }
    let CdiHook { path, args, env, timeout, .. } = hook.clone();
    Ok(Hook { path: path.into(), args, env, timeout_s: timeout })
}

#[cfg(test)]
mod tests {
    use skep_keeper::config::{LogConfig, ProcessConfig, RootFs};

    use super::*;
    use crate::host::cdi::file::CdiFile;

    fn edited(text: &str) -> Result<ContainerConfig, CdiError> {
        let rootfs = RootFs { lower: Vec::new(), upper: "/u".into(), work: "/w".into(), readonly: false };
        let log = LogConfig { path: "/dev/null".into(), size_max_bytes: 0, files_max: 1 };
        let mut config = ContainerConfig::new("one", rootfs, ProcessConfig::new(["true"]), log);
        config.process.env = vec!["A=0".into()];
        let file = CdiFile::read(&format!("cdiVersion: 0.6.0\nkind: a/b\ncontainerEdits: {text}")).unwrap();
        apply(&file.container_edits, &mut config).map(|()| config)
    }

    #[test]
    fn a_container_gets_all_that_is_listed() {
        let config = edited(
            "{env: [A=1], additionalGids: [7], deviceNodes: [{path: /dev/x, hostPath: /dev/null, permissions: r}, {path: /dev/y}], \
             mounts: [{hostPath: /lib/x, containerPath: /lib/y, options: [ro, nosuid, rbind, rprivate]}], \
             hooks: [{hookName: createContainer, path: /bin/hook, args: [hook, a], timeout: 3}]}",
        );
        let config = config.unwrap();
        assert_eq!(
            (config.process.env.join(","), config.process.additional_groups.join(",")),
            ("A=1".into(), "7".into())
        );
        assert_eq!((config.devices[0].access.as_str(), config.devices[1].access.as_str()), ("r", "rwm"));
        assert_eq!(config.devices[1].host_path.to_str(), Some("/dev/y"));
        let Mount::Bind(bind) = &config.mounts[0] else { panic!("a bind") };
        assert_eq!((bind.readonly, bind.recursion), (true, Recursion::ReadOnly));
        assert_eq!((config.hooks[0].args.len(), config.hooks[0].timeout_s), (2, Some(3)));
    }

    #[test]
    fn what_a_container_cannot_have_is_named() {
        let refused = edited("{hooks: [{hookName: poststop, path: /bin/x}]}").unwrap_err().to_string();
        assert!(refused.starts_with("the hook poststop (/bin/x) is not supported"), "{refused}");
        assert!(
            edited("{netDevices: [{hostInterfaceName: eth1}]}")
                .unwrap_err()
                .to_string()
                .contains("--network host")
        );
        assert!(edited("{mounts: [{type: nfs}]}").unwrap_err().to_string().contains("'nfs'"));
    }
}
