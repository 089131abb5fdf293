//! Restricts what a container sees and changes: masked paths, read-only paths, a read-only root, and its
//! kernel settings (sysctls).

use std::io::{self, Write};
use std::os::fd::OwnedFd;
use std::path::Path;

use rustix::fs::{Dir, OFlags};
use rustix::io::Errno;
use rustix::mount::{MountAttrFlags, OpenTreeFlags, open_tree};

use super::attach::{bind_of, new_mount, put};
use super::root::{Root, is_directory};
use super::standard::StandardMounts;
use super::sys;
use super::targets::MountTargets;
use crate::config::{ContainerConfig, Network};
use crate::error::StepContext;
use crate::{Failure, FailureKind};

/// Writes the requested kernel settings, and the two that allow low ports and ping without privileges.
pub(super) fn write_sysctls(proc: &Root, config: &ContainerConfig) -> Result<(), Failure> {
    let write = |key: &str, value: &str| -> io::Result<()> {
        let path = format!("sys/{}", key.replace('.', "/"));
        std::fs::File::from(proc.open_on_this_mount(&path, OFlags::WRONLY)?).write_all(value.as_bytes())
    };
    if config.network == Network::New {
        for (key, value) in
            [("net.ipv4.ip_unprivileged_port_start", "0"), ("net.ipv4.ping_group_range", "0 2147483647")]
        {
            // These defaults are only a convenience: an old kernel without them can still run the container.
            let _ = write(key, value);
        }
    }
    let mut asked = config.sysctls.iter();
    asked.try_for_each(|(k, v)| write(k, v).step(FailureKind::Config, || format!("sysctl {k}={v}")))
}

/// Masks and write-protects the configured paths. Only a path that does not exist is skipped.
pub(super) fn protect(
    root: &Root,
    standard: &StandardMounts,
    targets: &MountTargets<'_>,
    config: &ContainerConfig,
) -> Result<(), Failure> {
    let cover = |pattern: &str, apply: &dyn Fn(&OwnedFd) -> io::Result<()>| -> io::Result<()> {
        for path in matching(root, pattern)? {
            match root.place(&path) {
                Err(Errno::NOENT) => {}
                // No image or volume has a say in where these lead.
                place if Path::new(&path).starts_with("/proc") => apply(&place?)?,
                place => apply(&targets.checked(place?)?)?,
            }
        }
        Ok(())
    };
    for path in &config.masked_paths {
        cover(path, &|place| mask(place, &standard.null))
            .step(FailureKind::Mount, || format!("masking {path}"))?;
    }
    for path in &config.readonly_paths {
        cover(path, &make_readonly).step(FailureKind::Mount, || format!("making {path} read-only"))?;
    }
    if config.rootfs.readonly {
        sys::set_mount(root, libc::MOUNT_ATTR_RDONLY, 0, false)
            .step(FailureKind::RootFs, || "read-only root file system")?;
    }
    Ok(())
}

/// Expands a path with a `*` at the end of one name; other paths are returned unchanged.
fn matching(root: &Root, path: &str) -> io::Result<Vec<String>> {
    let Some((before, after)) = path.split_once('*') else { return Ok(vec![path.to_owned()]) };
    let (parent, start) = before.rsplit_once('/').unwrap_or(("", before));
    let directory = match root.open(format!("{parent}/"), OFlags::RDONLY | OFlags::DIRECTORY) {
        Err(Errno::NOENT | Errno::NOTDIR) => return Ok(Vec::new()),
        directory => directory?,
    };
    let mut paths = Vec::new();
    for entry in Dir::new(directory)? {
        let name = entry?.file_name().to_string_lossy().into_owned();
        if name.starts_with(start) && name != "." && name != ".." {
            paths.push(format!("{parent}/{name}{after}"));
        }
    }
    // Not every match has the rest of the path.
    paths.retain(|path| !matches!(root.place(path), Err(Errno::NOENT | Errno::NOTDIR)));
    Ok(paths)
}

fn mask(place: &OwnedFd, null: &OwnedFd) -> io::Result<()> {
    if is_directory(place)? {
        let flags = MountAttrFlags::MOUNT_ATTR_RDONLY
            | MountAttrFlags::MOUNT_ATTR_NOSUID
            | MountAttrFlags::MOUNT_ATTR_NODEV
            | MountAttrFlags::MOUNT_ATTR_NOEXEC;
        return put(&new_mount("tmpfs", flags, &[("nr_blocks", "1"), ("nr_inodes", "1")])?, place);
    }
    put(&bind_of(null)?, place)
}

fn make_readonly(place: &OwnedFd) -> io::Result<()> {
    let flags = OpenTreeFlags::OPEN_TREE_CLONE
        | OpenTreeFlags::OPEN_TREE_CLOEXEC
        | OpenTreeFlags::AT_EMPTY_PATH
        | OpenTreeFlags::AT_RECURSIVE;
    let tree = open_tree(place, "", flags)?;
    sys::set_mount(&tree, libc::MOUNT_ATTR_RDONLY, 0, true)?;
    put(&tree, place)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_star_stands_for_what_is_there() {
        let home = tempfile::tempdir().unwrap();
        for path in ["cpu/cpu0/hot", "cpu/cpu1", "cpu/cpu12/hot", "cpu/other/hot"] {
            std::fs::create_dir_all(home.path().join(path)).unwrap();
        }
        let root = rustix::fs::open(home.path(), OFlags::PATH, rustix::fs::Mode::empty()).unwrap();
        let root = Root::from_fd(root);
        let mut found = matching(&root, "/cpu/cpu*/hot").unwrap();
        found.sort();
        assert_eq!(found, ["/cpu/cpu0/hot", "/cpu/cpu12/hot"]);
        assert_eq!(matching(&root, "/none").unwrap(), ["/none"]);
        assert!(matching(&root, "/none/cpu*/hot").unwrap().is_empty());
    }
}
