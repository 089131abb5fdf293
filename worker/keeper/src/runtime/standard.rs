//! The mounts and device nodes that every container has.

use std::io;
use std::os::fd::OwnedFd;

use rustix::fs::{
    AtFlags, CWD, FileType, Gid, Mode, OFlags, Stat, Uid, chownat, fstat, makedev, mkdirat, mknodat, statat,
    symlinkat,
};
use rustix::io::Errno;
use rustix::mount::MountAttrFlags;

use super::attach::{new_mount, put};
use super::control_groups;
use super::root::Root;
use crate::cgroup::Hierarchies;
use crate::config::{ContainerConfig, Device};
use crate::error::StepContext;
use crate::{Failure, FailureKind};

/// What the rest of the set-up needs of these mounts. Users' mounts can cover their paths, but not change these handles.
pub(super) struct StandardMounts {
    pub(super) proc: Root,
    pub(super) devpts: Root,
    pub(super) null: OwnedFd,
}

/// Mounts `/proc`, `/sys`, `/dev` and the file systems below it, and creates the device nodes.
pub(super) fn mount_all(
    root: &Root,
    config: &ContainerConfig,
    hierarchies: &Hierarchies,
) -> Result<StandardMounts, Failure> {
    let safe = MountAttrFlags::MOUNT_ATTR_NOSUID
        | MountAttrFlags::MOUNT_ATTR_NODEV
        | MountAttrFlags::MOUNT_ATTR_NOEXEC;
    let readonly = safe | MountAttrFlags::MOUNT_ATTR_RDONLY;
    // A privileged container may change kernel settings for devices.
    let of_devices = if config.process.capabilities.privileged { safe } else { readonly };
    let for_programs = MountAttrFlags::MOUNT_ATTR_NOSUID | MountAttrFlags::MOUNT_ATTR_NOEXEC;
    let shm = config.shm_size_bytes.to_string();
    let mount = |path: &str, kind: &str, flags, values: &[(&str, &str)]| {
        let attach = || -> io::Result<Root> {
            let tree = new_mount(kind, flags, values)?;
            put(&tree, &mount_point(root, path)?)?;
            Ok(Root::from_fd(tree))
        };
        attach().step(FailureKind::Mount, || format!("mount {path}"))
    };
    let proc = mount("/proc", "proc", safe, &[])?;
    mount("/sys", "sysfs", of_devices, &[])?;
    control_groups::mount(root, hierarchies, of_devices)?;
    let dev = mount("/dev", "tmpfs", MountAttrFlags::MOUNT_ATTR_NOSUID, &[("mode", "755"), ("size", "64m")])?;
    let devpts =
        mount("/dev/pts", "devpts", for_programs, &[("ptmxmode", "0666"), ("mode", "0620"), ("gid", "5")])?;
    mount("/dev/shm", "tmpfs", safe, &[("mode", "1777"), ("size", &shm)])?;
    mount("/dev/mqueue", "mqueue", safe, &[])?;
    nodes(root, &dev, &config.devices)?;
    let null = null_device(&dev).step(FailureKind::System, || "/dev/null")?;
    Ok(StandardMounts { proc, devpts, null })
}

pub(super) fn is_null_device(file: &Stat) -> bool {
    FileType::from_raw_mode(file.st_mode) == FileType::CharacterDevice && file.st_rdev == makedev(1, 3)
}

fn null_device(dev: &Root) -> io::Result<OwnedFd> {
    let null = dev.open_on_this_mount("null", OFlags::PATH)?;
    if !is_null_device(&fstat(&null)?) {
        return Err(io::Error::other("it is not the null device"));
    }
    Ok(null)
}

/// Opens or creates the directory for one of these mounts. A symbolic link is refused: masks and AppArmor's rules go by
/// the path, and would miss a file system that is mounted elsewhere.
fn mount_point(root: &Root, path: &str) -> io::Result<OwnedFd> {
    let open = || root.open_without_links(path, OFlags::PATH | OFlags::DIRECTORY);
    match open() {
        Err(Errno::NOENT) => {
            // Its parent is the root, or the new /dev.
            mkdirat(root, path.trim_start_matches('/'), Mode::from_raw_mode(0o755))?;
            Ok(open()?)
        }
        Err(Errno::LOOP | Errno::NOTDIR) => {
            Err(io::Error::other("the image must have a directory there, not a file or a symbolic link"))
        }
        opened => Ok(opened?),
    }
}

fn nodes(root: &Root, dev: &Root, devices: &[Device]) -> Result<(), Failure> {
    let standard = || -> io::Result<()> {
        let all = Mode::from_raw_mode(0o666);
        for (name, minor) in [("null", 3), ("zero", 5), ("full", 7), ("random", 8), ("urandom", 9)] {
            mknodat(dev, name, FileType::CharacterDevice, all, makedev(1, minor))?;
        }
        mknodat(dev, "tty", FileType::CharacterDevice, all, makedev(5, 0))?;
        for (name, to) in [
            ("fd", "/proc/self/fd"),
            ("stdin", "/proc/self/fd/0"),
            ("stdout", "/proc/self/fd/1"),
            ("stderr", "/proc/self/fd/2"),
            ("ptmx", "pts/ptmx"),
        ] {
            symlinkat(to, dev, name)?;
        }
        if root.place("/proc/kcore").is_ok() {
            symlinkat("/proc/kcore", dev, "core")?;
        }
        Ok(())
    };
    standard().step(FailureKind::System, || "device nodes")?;
    for device in devices {
        let make = || -> io::Result<()> {
            let stat = statat(CWD, &device.host_path, AtFlags::empty())?;
            let (Some(parent), Some(name)) = (device.path.parent(), device.path.file_name()) else {
                return Err(Errno::INVAL.into());
            };
            let (kind, mode) = (FileType::from_raw_mode(stat.st_mode), Mode::from_raw_mode(stat.st_mode));
            let (owner, group) = (Uid::from_raw(stat.st_uid), Gid::from_raw(stat.st_gid));
            let parent = root.directory(parent)?;
            match mknodat(&parent, name, kind, mode, stat.st_rdev) {
                Ok(()) => Ok(chownat(&parent, name, Some(owner), Some(group), AtFlags::SYMLINK_NOFOLLOW)?),
                // The configuration names a device that already exists as one of the standard ones.
                Err(Errno::EXIST) => Ok(()),
                Err(error) => Err(error.into()),
            }
        };
        make().step(FailureKind::System, || format!("device {}", device.host_path.display()))?;
    }
    Ok(())
}
