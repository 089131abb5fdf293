//! Mounts the root file system, an overlay of the image's layers, in the container's own mount namespace.

use std::ffi::CString;
use std::io;
use std::os::fd::{AsRawFd, OwnedFd};
use std::path::Path;

use rustix::fs::{CWD, Mode, OFlags};
use rustix::mount::{
    FsMountFlags, FsOpenFlags, MountAttrFlags, MountFlags, MoveMountFlags, OpenTreeFlags, fsconfig_create,
    fsconfig_set_string, fsmount, fsopen, move_mount, open_tree,
};
use skep_files::LowerReferences;

use super::root::Root;
use crate::config::RootFs;
use crate::error::StepContext;
use crate::{Failure, FailureKind};

/// mount(2) reads one page of options, including the final zero, and drops the rest.
const OPTIONS_BYTES_MAX: usize = 4095;

/// Mounts the root in this process's mount namespace and returns its directory. It is mounted over its own
/// upper directory, which only this process sees.
pub(super) fn mount(rootfs: &RootFs) -> Result<Root, Failure> {
    let kind = FailureKind::RootFs;
    if rootfs.lower.is_empty() {
        let flags = OpenTreeFlags::OPEN_TREE_CLONE | OpenTreeFlags::OPEN_TREE_CLOEXEC;
        let tree = open_tree(CWD, &rootfs.upper, flags).step(kind, || "root file system")?;
        return attached(tree, &rootfs.upper).step(kind, || "root file system");
    }
    let open = |path: &Path| {
        open_directory(path).step(kind, || format!("root file system: layer {}", path.display()))
    };
    let layers = OpenLayers {
        lower: rootfs.lower.iter().map(|path| open(path)).collect::<Result<_, _>>()?,
        upper: open(&rootfs.upper)?,
        work: open(&rootfs.work)?,
    };
    overlay(rootfs, &layers)
        .step(kind, || format!("root file system: overlay of {} layers", rootfs.lower.len()))
}

/// The kernel gets the directories by their descriptors, whose names are short and need no escaping.
struct OpenLayers {
    lower: Vec<OwnedFd>,
    upper: OwnedFd,
    work: OwnedFd,
}

/// Attaches a mount over a directory.
fn attached(tree: OwnedFd, place: &Path) -> rustix::io::Result<Root> {
    move_mount(&tree, "", CWD, place, MoveMountFlags::MOVE_MOUNT_F_EMPTY_PATH)?;
    Ok(Root::from_fd(tree))
}

fn overlay(rootfs: &RootFs, layers: &OpenLayers) -> io::Result<Root> {
    let name = |directory: &OwnedFd| format!("/proc/self/fd/{}", directory.as_raw_fd());
    let lower: Vec<String> = layers.lower.iter().map(name).collect();
    let (upper, work) = (name(&layers.upper), name(&layers.work));
    let mut options = vec![("upperdir", upper.as_str()), ("workdir", work.as_str())];
    options.extend(features(rootfs)?);

    let others: String = options.iter().map(|(key, value)| format!(",{key}={value}")).collect();
    let text = CString::new(format!("lowerdir={}{others}", lower.join(":")))?;
    if text.count_bytes() <= OPTIONS_BYTES_MAX {
        rustix::mount::mount("skep", &rootfs.upper, "overlay", MountFlags::empty(), Some(text.as_c_str()))?;
        return Ok(Root::from_fd(open_directory(&rootfs.upper)?));
    }

    // More than about 200 layers must be added one by one, which not every kernel can do.
    let context = fsopen("overlay", FsOpenFlags::FSOPEN_CLOEXEC)?;
    fsconfig_set_string(&context, "source", "skep")?;
    for (key, value) in lower.iter().map(|layer| ("lowerdir+", layer.as_str())).chain(options) {
        fsconfig_set_string(&context, key, value)?;
    }
    fsconfig_create(&context)?;
    let tree = fsmount(&context, FsMountFlags::FSMOUNT_CLOEXEC, MountAttrFlags::empty())?;
    Ok(attached(tree, &rootfs.upper)?)
}

/// The options whose defaults differ between kernels. With all of them off, the upper directory holds every change in
/// full, as builds and commits need it. Layers that were written with one of them on still need it to be read.
fn features(rootfs: &RootFs) -> io::Result<[(&'static str, &'static str); 4]> {
    let mut references = LowerReferences::None;
    for layer in rootfs.lower.iter().chain([&rootfs.upper]) {
        references = references.max(LowerReferences::of_layer(layer)?);
        // This mount will add references to the upper directory, which therefore must not be marked as having none.
        if references == LowerReferences::Metacopies {
            break;
        }
    }
    let (redirect_dir, metacopy) = match references {
        LowerReferences::None => ("off", "off"),
        LowerReferences::Redirects => ("follow", "off"),
        LowerReferences::Metacopies => ("on", "on"),
    };
    // The index leads the other names of a hard link to the copy that was changed.
    let index = if rootfs.work.join("index").exists() { "on" } else { "off" };
    Ok([("redirect_dir", redirect_dir), ("metacopy", metacopy), ("index", index), ("nfs_export", "off")])
}

fn open_directory(path: &Path) -> rustix::io::Result<OwnedFd> {
    rustix::fs::open(path, OFlags::PATH | OFlags::DIRECTORY | OFlags::CLOEXEC, Mode::empty())
}

#[cfg(test)]
mod tests {
    use std::fs;

    use rustix::mount::{MountPropagationFlags, mount_change};
    use rustix::thread::{UnshareFlags, unshare_unsafe};

    use super::*;

    /// Needs root. The mounts are in a namespace of the test's thread, and go with it.
    #[test]
    #[expect(unsafe_code, reason = "unshare(2) is marked unsafe; a new mount namespace changes no memory")]
    fn older_kernels_get_many_layers_in_one_call() {
        // SAFETY: only the mounts of this thread change.
        unsafe { unshare_unsafe(UnshareFlags::NEWNS) }.unwrap();
        mount_change("/", MountPropagationFlags::PRIVATE | MountPropagationFlags::REC).unwrap();
        let home = tempfile::tempdir().unwrap();
        let place = |name: &str| {
            let path = home.path().join(name);
            fs::create_dir_all(&path).unwrap();
            path
        };
        let lower: Vec<_> = (0..127).map(|index| place(&format!("with,comma:and-colon-{index}"))).collect();
        for (index, layer) in lower.iter().enumerate() {
            fs::write(layer.join("top"), index.to_string()).unwrap();
            fs::write(layer.join(format!("file{index}")), "").unwrap();
        }
        let rootfs = RootFs { lower, upper: place("upper"), work: place("work"), readonly: false };
        mount(&rootfs).unwrap();
        assert_eq!(fs::read_to_string(rootfs.upper.join("top")).unwrap(), "0", "the first layer wins");
        assert!((0..127).all(|index| rootfs.upper.join(format!("file{index}")).exists()));
        rustix::mount::unmount(&rootfs.upper, rustix::mount::UnmountFlags::DETACH).unwrap();
    }
}
