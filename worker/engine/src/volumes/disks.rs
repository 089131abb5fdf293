//! Tells whether a directory is on a disk of this host, without touching a file server, which may hang.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Component, Path, PathBuf};
use std::time::UNIX_EPOCH;

use super::mounting::escaped;

/// Types of file systems, without the subtype as in `fuse.glusterfs`.
const SHARED: &str =
    "nfs nfs4 cifs smb3 ceph fuse virtiofs 9p vboxsf gfs2 ocfs2 lustre gpfs beegfs afs autofs";
const IN_MEMORY: &str =
    "tmpfs ramfs devtmpfs devpts hugetlbfs mqueue proc sysfs cgroup cgroup2 debugfs tracefs bpf";
/// As in the kernel.
const LINKS_MAX: usize = 40;

/// Whether there is a directory or file at `path` that only this host keeps. The memory file system with the node's `own`
/// directory is as good as a disk.
pub(super) fn is_on_disk(path: &Path, own: &Path) -> bool {
    is_on_disk_with(&mount_table(), path, own)
}

/// The number of the local file system that has `path`, or 0 if the node's `own` directory is on it too.
pub fn disk_of(path: &Path, own: &Path) -> Option<u64> {
    let device = |path: &Path| fs::metadata(path).ok().map(|found| found.dev());
    let found = is_on_disk(path, own).then(|| device(path)).flatten()?;
    Some(if Some(found) == device(own) { 0 } else { found })
}

/// Whether the path leads to nothing, and not through a file server.
pub(super) fn is_absent(path: &Path) -> bool {
    resolved(&mount_table(), path).is_some_and(|real| !real.exists())
}

/// Whether something is mounted at this path, which has no links, or below it.
pub(super) fn has_mounts(path: &Path) -> bool {
    let path = escaped(&path.to_string_lossy());
    mount_table().lines().filter_map(mount).any(|(point, _)| Path::new(point).starts_with(&path))
}

/// The mount point of the local disk that has `path`, unless the node's `own` directory is on it too.
pub(super) fn other_disk(path: &Path, own: &Path) -> Option<String> {
    let table = mount_table();
    let point = |path| Some(mount_of(&table, &resolved(&table, path)?).0);
    point(path).filter(|found| Some(*found) != point(own)).map(str::to_owned)
}

/// Whether nothing is mounted at `point` any more, and no files have been put at `path` in another way.
pub(super) fn is_unmounted(point: &str, path: &Path) -> bool {
    mount_table().lines().filter_map(mount).all(|(other, _)| other != point) && is_empty(path)
}

fn is_empty(path: &Path) -> bool {
    !path.is_file() && !path.read_dir().is_ok_and(|mut entries| entries.next().is_some())
}

/// The number of a file's inode and its birth time in nanoseconds, since file systems use the numbers again.
pub(crate) fn inode_of(path: &Path) -> Option<(u64, u64)> {
    let found = fs::metadata(path).ok()?;
    let born = found.created().ok().and_then(|at| at.duration_since(UNIX_EPOCH).ok()).unwrap_or_default();
    Some((found.ino(), u64::try_from(born.as_nanos()).unwrap_or_default()))
}

fn is_on_disk_with(table: &str, path: &Path, own: &Path) -> bool {
    let Some(real) = resolved(table, path) else { return false };
    let found = mount_of(table, &real);
    (real.is_dir() || real.is_file()) && (!is_among(IN_MEMORY, found.1) || found == mount_of(table, own))
}

/// The path without links; none if it leads through a shared file system.
fn resolved(table: &str, path: &Path) -> Option<PathBuf> {
    let (mut real, mut rest, mut links) = (PathBuf::from("/"), path.to_owned(), 0);
    while links <= LINKS_MAX {
        let mut parts = rest.components();
        let Some(part) = parts.next() else { return Some(real) };
        if part == Component::ParentDir {
            real.pop();
        } else {
            real.push(part);
        }
        // A virtual machine's root may be of such a type, and is still its own.
        let (point, kind) = mount_of(table, &real);
        if point != "/" && is_among(SHARED, kind) {
            break;
        }
        rest = parts.as_path().to_owned();
        if let Ok(target) = fs::read_link(&real) {
            real.pop();
            rest = target.join(&rest);
            links += 1;
        }
    }
    None
}

fn is_among(kinds: &str, kind: &str) -> bool {
    kinds.split(' ').any(|one| one == kind)
}

fn mount_table() -> String {
    String::from_utf8_lossy(&fs::read("/proc/self/mountinfo").unwrap_or_default()).into_owned()
}

/// The innermost mount that has a path.
fn mount_of<'a>(table: &'a str, path: &Path) -> (&'a str, &'a str) {
    let path = PathBuf::from(escaped(&path.to_string_lossy()));
    let above = table.lines().filter_map(mount).filter(|(point, _)| path.starts_with(point));
    above.max_by_key(|(point, _)| point.len()).unwrap_or_default()
}

/// The mount point and the type in a line of the table.
fn mount(line: &str) -> Option<(&str, &str)> {
    Some((line.split(' ').nth(4)?, line.split_once(" - ")?.1.split([' ', '.']).next()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_directories_on_disks_count() {
        let home = tempfile::tempdir().unwrap();
        let at = |name: &str| home.path().canonicalize().unwrap().join(name);
        let mut table = String::from("1 1 0:1 / / rw - ext4 none rw\n");
        for kind in ["xfs", "nfs4", "fuse.glusterfs", "tmpfs"] {
            fs::create_dir(at(kind)).unwrap();
            std::os::unix::fs::symlink(kind, at(&format!("to-{kind}"))).unwrap();
            table.push_str(&format!("2 1 0:2 / {} rw - {kind} none rw\n", at(kind).display()));
            for name in [kind.to_owned(), format!("to-{kind}")] {
                assert_eq!(is_on_disk_with(&table, &at(&name), Path::new("/")), kind == "xfs", "{name}");
            }
        }
        assert!(is_on_disk_with(&table, &at("tmpfs"), &at("tmpfs/skep")));
        assert!(!is_on_disk_with(&table, &at("missing"), Path::new("/")));
    }
}
