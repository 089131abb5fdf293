//! Mounts the root file system, an overlay of the image's layers, in the container's own mount namespace.

use std::ffi::CString;
use std::os::fd::{AsRawFd, OwnedFd};
use std::path::Path;

use rustix::fs::{CWD, Mode, OFlags};
use rustix::io::Errno;
use rustix::mount::{
    FsMountFlags, FsOpenFlags, MountAttrFlags, MountFlags, MoveMountFlags, OpenTreeFlags, fsconfig_create,
    fsconfig_set_string, fsmount, fsopen, move_mount, open_tree,
};

use super::root::Root;
use crate::config::RootFs;
use crate::error::StepContext;
use crate::{Failure, FailureKind};

/// Longest value in bytes that fsconfig(2) accepts; longer paths are given as a descriptor.
const VALUE_MAX: usize = 255;

/// Mounts the root in this process's mount namespace and returns its directory. It is mounted over its own
/// upper directory, which only this process sees.
pub(super) fn mount(rootfs: &RootFs) -> Result<Root, Failure> {
    let kind = FailureKind::RootFs;
    for path in rootfs.lower.iter().chain([&rootfs.upper]) {
        if !path.is_dir() {
            let message = format!("root file system: layer {} is not a directory", path.display());
            return Err(Failure::new(kind, message));
        }
    }
    if rootfs.lower.is_empty() {
        let flags = OpenTreeFlags::OPEN_TREE_CLONE | OpenTreeFlags::OPEN_TREE_CLOEXEC;
        let tree = open_tree(CWD, &rootfs.upper, flags).step(kind, || "root file system")?;
        return attached(tree, &rootfs.upper).step(kind, || "root file system");
    }
    let release = rustix::system::uname();
    let one_by_one = adds_layers_one_by_one(&release.release().to_string_lossy());
    // Whatever a kernel has against the new way, the old one either works or gives the error.
    let tree = match one_by_one.then(|| overlay(rootfs)) {
        Some(Ok(tree)) => attached(tree, &rootfs.upper),
        Some(Err(_)) | None => overlay_in_one_call(rootfs),
    };
    tree.step(kind, || format!("root file system: overlay of {} layers", rootfs.lower.len()))
}

/// Whether a kernel can add an overlay's layers one by one, as from Linux 6.8 on (`lowerdir+` in the kernel's
/// overlayfs.rst). An older one writes a line to its log when it is asked to, so it is not tried.
fn adds_layers_one_by_one(release: &str) -> bool {
    let mut numbers = release.split(|c: char| !c.is_ascii_digit()).map_while(|part| part.parse::<u32>().ok());
    (numbers.next().unwrap_or(0), numbers.next().unwrap_or(0)) >= (6, 8)
}

/// Attaches a mount over a directory.
fn attached(tree: OwnedFd, place: &Path) -> rustix::io::Result<Root> {
    move_mount(&tree, "", CWD, place, MoveMountFlags::MOVE_MOUNT_F_EMPTY_PATH)?;
    Ok(Root::from_fd(tree))
}

fn overlay(rootfs: &RootFs) -> rustix::io::Result<OwnedFd> {
    let context = fsopen("overlay", FsOpenFlags::FSOPEN_CLOEXEC)?;
    let mut names = ShortNames::default();
    fsconfig_set_string(&context, "source", "skep")?;
    for path in &rootfs.lower {
        fsconfig_set_string(&context, "lowerdir+", names.of(path)?)?;
    }
    fsconfig_set_string(&context, "upperdir", names.of(&rootfs.upper)?)?;
    fsconfig_set_string(&context, "workdir", names.of(&rootfs.work)?)?;
    fsconfig_create(&context)?;
    fsmount(&context, FsMountFlags::FSMOUNT_CLOEXEC, MountAttrFlags::empty())
}

/// Mounts the overlay over its upper directory with mount(2), which takes all layers in one text of up to a
/// page. fsconfig(2) takes only 255 bytes, which is enough for 15 layers.
fn overlay_in_one_call(rootfs: &RootFs) -> rustix::io::Result<Root> {
    // Descriptors are short and need no escaping of colons and commas.
    let mut names = ShortNames::default();
    let lower: Vec<String> =
        rootfs.lower.iter().map(|path| names.descriptor(path)).collect::<rustix::io::Result<_>>()?;
    let (upper, work) = (names.descriptor(&rootfs.upper)?, names.descriptor(&rootfs.work)?);
    let options = format!("lowerdir={},upperdir={upper},workdir={work}", lower.join(":"));
    let options = CString::new(options).map_err(|_| Errno::INVAL)?;
    rustix::mount::mount("skep", &rootfs.upper, "overlay", MountFlags::empty(), Some(options.as_c_str()))?;
    let flags = OFlags::PATH | OFlags::DIRECTORY | OFlags::CLOEXEC;
    Ok(Root::from_fd(rustix::fs::open(&rootfs.upper, flags, Mode::empty())?))
}

/// Names for directories that are short enough for the kernel, valid as long as this lives.
#[derive(Default)]
struct ShortNames(Vec<OwnedFd>);

impl ShortNames {
    /// The path itself, if fsconfig(2) accepts it.
    fn of(&mut self, path: &Path) -> rustix::io::Result<String> {
        match path.to_str().filter(|text| text.len() <= VALUE_MAX) {
            Some(text) => Ok(text.to_owned()),
            None => self.descriptor(path),
        }
    }

    fn descriptor(&mut self, path: &Path) -> rustix::io::Result<String> {
        let fd = rustix::fs::open(path, OFlags::PATH | OFlags::CLOEXEC, Mode::empty())?;
        let name = format!("/proc/self/fd/{}", fd.as_raw_fd());
        self.0.push(fd);
        Ok(name)
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use rustix::mount::{MountPropagationFlags, mount_change};
    use rustix::thread::{UnshareFlags, unshare_unsafe};

    use super::*;

    #[test]
    fn the_release_says_what_a_kernel_can_do() {
        for old in ["5.15.0-105-generic", "6.1.0-59-cloud-amd64", "6.5.0-45-generic", "6.6.51+rpt-rpi-v8", ""]
        {
            assert!(!adds_layers_one_by_one(old), "{old}");
        }
        for new in ["6.8.0", "6.12.9+", "7.0-rc1"] {
            assert!(adds_layers_one_by_one(new), "{new}");
        }
    }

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
        overlay_in_one_call(&rootfs).unwrap();
        assert_eq!(fs::read_to_string(rootfs.upper.join("top")).unwrap(), "0", "the first layer wins");
        assert!((0..127).all(|index| rootfs.upper.join(format!("file{index}")).exists()));
        rustix::mount::unmount(&rootfs.upper, rustix::mount::UnmountFlags::DETACH).unwrap();
    }
}
