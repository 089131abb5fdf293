//! Restricts what a container sees and changes: masked paths, read-only paths, a read-only root, and its
//! kernel settings (sysctls).

use std::io::{self, Write};
use std::path::Path;

use rustix::fs::{Dir, OFlags};
use rustix::io::Errno;
use rustix::mount::{MountAttrFlags, OpenTreeFlags, open_tree};

use super::attach::{new_mount, put};
use super::root::{Root, is_directory};
use super::sys;
use crate::config::{ContainerConfig, Network};
use crate::error::StepContext;
use crate::{Failure, FailureKind};

/// Writes the requested kernel settings, and the two that allow low ports and ping without privileges.
pub(super) fn write_sysctls(root: &Root, config: &ContainerConfig) -> Result<(), Failure> {
    let write = |key: &str, value: &str| -> io::Result<()> {
        let path = format!("/proc/sys/{}", key.replace('.', "/"));
        std::fs::File::from(root.open(path, OFlags::WRONLY)?).write_all(value.as_bytes())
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

/// Masks and write-protects the configured paths. Paths that do not exist are skipped.
pub(super) fn protect(root: &Root, config: &ContainerConfig) -> Result<(), Failure> {
    for path in config.masked_paths.iter().flat_map(|path| matching(root, path)) {
        existing(mask(root, &path)).step(FailureKind::Mount, || format!("masking {path}"))?;
    }
    for path in &config.readonly_paths {
        existing(make_readonly(root, path))
            .step(FailureKind::Mount, || format!("making {path} read-only"))?;
    }
    if config.rootfs.readonly {
        sys::set_mount(root, libc::MOUNT_ATTR_RDONLY, 0, false)
            .step(FailureKind::RootFs, || "read-only root file system")?;
    }
    Ok(())
}

/// Expands a path with a `*` at the end of one name; other paths are returned unchanged.
fn matching(root: &Root, path: &str) -> Vec<String> {
    let Some((before, after)) = path.split_once('*') else { return vec![path.to_owned()] };
    let Some((parent, start)) = before.rsplit_once('/') else { return Vec::new() };
    let entries = root.open(parent, OFlags::RDONLY | OFlags::DIRECTORY).and_then(Dir::new);
    let names = entries.into_iter().flatten().flatten();
    let names = names.filter_map(|entry| entry.file_name().to_str().ok().map(str::to_owned));
    let names = names.filter(|name| name.starts_with(start));
    let paths = names.map(|name| format!("{parent}/{name}{after}"));
    // Not every match has the rest of the path.
    paths.filter(|path| root.place(path).is_ok()).collect()
}

fn existing(outcome: io::Result<()>) -> io::Result<()> {
    match outcome {
        Err(error) if Errno::from_io_error(&error) == Some(Errno::NOENT) => Ok(()),
        other => other,
    }
}

fn mask(root: &Root, path: &str) -> io::Result<()> {
    let place = root.place(path)?;
    if is_directory(&place)? {
        let flags = MountAttrFlags::MOUNT_ATTR_RDONLY
            | MountAttrFlags::MOUNT_ATTR_NOSUID
            | MountAttrFlags::MOUNT_ATTR_NODEV
            | MountAttrFlags::MOUNT_ATTR_NOEXEC;
        return put(&new_mount("tmpfs", flags, &[("nr_blocks", "1"), ("nr_inodes", "1")])?, &place);
    }
    let flags =
        OpenTreeFlags::OPEN_TREE_CLONE | OpenTreeFlags::OPEN_TREE_CLOEXEC | OpenTreeFlags::AT_EMPTY_PATH;
    let null = root.place(Path::new("/dev/null"))?;
    put(&open_tree(&null, "", flags)?, &place)
}

fn make_readonly(root: &Root, path: &str) -> io::Result<()> {
    let place = root.place(path)?;
    let flags = OpenTreeFlags::OPEN_TREE_CLONE
        | OpenTreeFlags::OPEN_TREE_CLOEXEC
        | OpenTreeFlags::AT_EMPTY_PATH
        | OpenTreeFlags::AT_RECURSIVE;
    let tree = open_tree(&place, "", flags)?;
    sys::set_mount(&tree, libc::MOUNT_ATTR_RDONLY, 0, true)?;
    put(&tree, &place)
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
        let mut found = matching(&root, "/cpu/cpu*/hot");
        found.sort();
        assert_eq!(found, ["/cpu/cpu0/hot", "/cpu/cpu12/hot"]);
        assert_eq!(matching(&root, "/none"), ["/none"]);
        assert!(matching(&root, "/none/cpu*/hot").is_empty());
    }
}
