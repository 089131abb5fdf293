//! Validation of the devices that a container uses.

use std::path::{Component, Path};

use crate::{ContainerSpec, Device, Invalid};

/// Checks which devices of the node a container uses.
pub(super) fn validate_isolation(spec: &ContainerSpec) -> Result<(), Invalid> {
    for (index, device) in spec.devices.iter().enumerate() {
        validate_device(device).map_err(|error| error.within(&format!("devices[{index}]")))?;
    }
    Ok(())
}

fn validate_device(device: &Device) -> Result<(), Invalid> {
    for (field, path) in [("source", &device.source), ("target", &device.target)] {
        if !path.starts_with('/') || !is_plain_path(path) {
            return Err(Invalid::new(field, format!("'{path}' is not an absolute path like /dev/ttyUSB0")));
        }
    }
    let rights = &device.permissions;
    let twice = rights.chars().any(|right| rights.matches(right).count() > 1);
    if rights.is_empty() || twice || !rights.chars().all(|one| "rwm".contains(one)) {
        let reason = format!("'{rights}' is not made of r (read), w (write) and m (create the device node)");
        return Err(Invalid::new("permissions", reason));
    }
    Ok(())
}

/// Whether the path names something below the root, without `..` or a NUL byte.
fn is_plain_path(path: &str) -> bool {
    let mut parts = Path::new(path).components().filter(|part| *part != Component::RootDir).peekable();
    parts.peek().is_some() && parts.all(|part| matches!(part, Component::Normal(_))) && !path.contains('\0')
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reported(source: &str, target: &str, permissions: &str) -> Result<(), String> {
        let device = Device { source: source.into(), target: target.into(), permissions: permissions.into() };
        let spec = ContainerSpec { devices: vec![device], ..ContainerSpec::default() };
        validate_isolation(&spec).map_err(|error| error.path)
    }

    #[test]
    fn devices_have_absolute_paths_and_rights() {
        assert_eq!(reported("/dev/fuse", "/dev/x", "rw"), Ok(()));
        for (source, target, permissions, path) in [
            ("fuse", "/dev/x", "r", "devices[0].source"),
            ("/dev/fuse", "/dev/../x", "r", "devices[0].target"),
            ("/dev/fuse", "/dev/x", "", "devices[0].permissions"),
            ("/dev/fuse", "/dev/x", "rr", "devices[0].permissions"),
            ("/dev/fuse", "/dev/x", "x", "devices[0].permissions"),
        ] {
            assert_eq!(reported(source, target, permissions), Err(path.into()));
        }
    }
}
