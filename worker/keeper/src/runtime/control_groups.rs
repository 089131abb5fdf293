//! Shows a container its own control groups in `/sys/fs/cgroup`, so that programs can read their limits.

use std::io;
use std::path::Path;

use rustix::fs::{Mode, mkdirat, symlinkat};
use rustix::mount::MountAttrFlags;

use super::attach::{new_mount, put};
use super::root::Root;
use super::sys;
use crate::cgroup::Hierarchies;
use crate::error::StepContext;
use crate::{Failure, FailureKind};

const PLACE: &str = "/sys/fs/cgroup";

/// Mounts the version 2 tree, or each hierarchy of version 1 under the name that it has on the node. This
/// process must be in the container's groups and in a cgroup namespace of its own.
pub(super) fn mount(root: &Root, hierarchies: &Hierarchies, flags: MountAttrFlags) -> Result<(), Failure> {
    let mount = || match hierarchies.is_v2() {
        true => put(&new_mount("cgroup2", flags, &[])?, &root.directory(Path::new(PLACE))?),
        false => mount_v1(root, hierarchies, flags),
    };
    mount().step(FailureKind::Mount, || format!("mount {PLACE}"))
}

fn mount_v1(root: &Root, hierarchies: &Hierarchies, flags: MountAttrFlags) -> io::Result<()> {
    let writable = flags.difference(MountAttrFlags::MOUNT_ATTR_RDONLY);
    let dir = new_mount("tmpfs", writable, &[("mode", "755")])?;
    put(&dir, &root.directory(Path::new(PLACE))?)?;
    for hierarchy in &hierarchies.v1 {
        let Some(name) = hierarchy.root.file_name().and_then(|name| name.to_str()) else { continue };
        // A controller is a flag, the name of a hierarchy without controllers is a value.
        let options: Vec<(&str, &str)> =
            hierarchy.controllers.iter().map(|text| text.split_once('=').unwrap_or((text, ""))).collect();
        mkdirat(&dir, name, Mode::from_raw_mode(0o755))?;
        put(&new_mount("cgroup", flags, &options)?, &root.place(format!("{PLACE}/{name}"))?)?;
        // Programs look for `cpu` where the node has `cpu,cpuacct`.
        for controller in hierarchy.controllers.iter().filter(|text| *text != name && !text.contains('=')) {
            symlinkat(name, &dir, controller.as_str())?;
        }
    }
    if flags.contains(MountAttrFlags::MOUNT_ATTR_RDONLY) {
        sys::set_mount(&dir, libc::MOUNT_ATTR_RDONLY, 0, false)?;
    }
    Ok(())
}
