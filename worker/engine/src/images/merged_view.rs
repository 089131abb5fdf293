//! Shows the merged files of several layers in one directory.

use std::fs::{self, File};
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use nix::mount::{MntFlags, MsFlags, mount, umount2};
use rustix::fs::CWD;
use rustix::mount::{
    FsMountFlags, FsOpenFlags, MountAttrFlags, MoveMountFlags, fsconfig_create, fsconfig_set_string, fsmount,
    fsopen, move_mount,
};
use skep_build::View;

/// mount(2) reads one page of options, including the final zero, and drops the rest.
const OPTIONS_BYTES_MAX: usize = 4095;

/// Merged files, mounted as long as this lives.
#[derive(Debug)]
pub(crate) struct MergedView {
    path: PathBuf,
    mounted: bool,
}

/// Unmounts what builds of a previous daemon have left in a directory, as far as possible.
pub(crate) fn sweep(dir: &Path) {
    for path in fs::read_dir(dir).into_iter().flatten().flatten().map(|entry| entry.path()) {
        // Fails if nothing is mounted there.
        let _ = umount2(&path, MntFlags::MNT_DETACH);
        if let Err(error) = fs::remove_dir(&path) {
            tracing::warn!(%error, path = %path.display(), "cannot remove what an interrupted build left");
        }
    }
    // Earlier versions left it open to all users. The next view makes it again.
    let _ = fs::remove_dir(dir);
}

/// Mounts layers, the topmost first, at `place`. A single layer is its own directory.
pub(crate) fn view(layers: &[PathBuf], place: &Path) -> io::Result<MergedView> {
    if let [only] = layers {
        return Ok(MergedView { path: only.clone(), mounted: false });
    }
    // Descriptors are short, and their names need no escaping.
    let open = layers.iter().map(File::open).collect::<io::Result<Vec<_>>>()?;
    let names: Vec<_> = open.iter().map(|file| format!("/proc/self/fd/{}", file.as_raw_fd())).collect();
    // Layers may have set-user-ID programs and devices, so only root may enter the directory above.
    fs::DirBuilder::new().recursive(true).mode(0o700).create(place)?;
    if let Err(error) = mount_layers(&names, place) {
        fs::remove_dir(place)?;
        return Err(error);
    }
    Ok(MergedView { path: place.to_owned(), mounted: true })
}

fn mount_layers(names: &[String], place: &Path) -> io::Result<()> {
    let options = format!("lowerdir={}", names.join(":"));
    if options.len() <= OPTIONS_BYTES_MAX {
        return Ok(mount(Some("skep"), place, Some("overlay"), MsFlags::MS_RDONLY, Some(options.as_str()))?);
    }
    mount_one_by_one(names, place).map_err(|error| {
        let count = names.len();
        io::Error::other(format!(
            "cannot mount {count} layers: {error}; before Linux 6.8 the limit is about 200, so combine RUN and COPY \
             instructions"
        ))
    })
}

/// Adds each layer with `lowerdir+`, which Linux has from 6.8 on (overlayfs.rst in the kernel's documentation).
fn mount_one_by_one(names: &[String], place: &Path) -> rustix::io::Result<()> {
    let context = fsopen("overlay", FsOpenFlags::FSOPEN_CLOEXEC)?;
    fsconfig_set_string(&context, "source", "skep")?;
    names.iter().try_for_each(|name| fsconfig_set_string(&context, "lowerdir+", name.as_str()))?;
    fsconfig_create(&context)?;
    let tree = fsmount(&context, FsMountFlags::FSMOUNT_CLOEXEC, MountAttrFlags::MOUNT_ATTR_RDONLY)?;
    move_mount(&tree, "", CWD, place, MoveMountFlags::MOVE_MOUNT_F_EMPTY_PATH)
}

impl View for MergedView {
    fn path(&self) -> &Path {
        &self.path
    }
}

impl Drop for MergedView {
    fn drop(&mut self) {
        if !self.mounted {
            return;
        }
        let removed = umount2(&self.path, MntFlags::MNT_DETACH).map_err(io::Error::from);
        if let Err(error) = removed.and_then(|()| fs::remove_dir(&self.path)) {
            tracing::warn!(%error, path = %self.path.display(), "cannot unmount the files of a build");
        }
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::MetadataExt;

    use super::*;

    #[test]
    fn only_root_reaches_a_view() {
        let home = tempfile::tempdir().unwrap();
        let [one, two, views] = ["one", "two", "views"].map(|name| home.path().join(name));
        [&one, &two, &views].into_iter().try_for_each(fs::create_dir).unwrap();
        sweep(&views);
        let _view = view(&[one, two], &views.join("view")).unwrap();
        assert_eq!(views.metadata().unwrap().mode() & 0o777, 0o700);
    }

    /// Needs root.
    #[test]
    fn more_layers_than_one_call_takes_are_merged() {
        let home = tempfile::tempdir().unwrap();
        let layers: Vec<PathBuf> = (0..300).map(|index| home.path().join(index.to_string())).collect();
        for (index, layer) in layers.iter().enumerate() {
            fs::create_dir(layer).unwrap();
            fs::write(layer.join("top"), index.to_string()).unwrap();
            fs::write(layer.join(format!("file{index}")), "").unwrap();
        }
        let release = rustix::system::uname().release().to_string_lossy().into_owned();
        let version: Vec<u32> = release.split(['.', '-']).take(2).map(|part| part.parse().unwrap()).collect();
        match view(&layers, &home.path().join("view")) {
            Ok(view) => {
                assert_eq!(fs::read_to_string(view.path().join("top")).unwrap(), "0", "the first layer wins");
                assert_eq!(fs::read_dir(view.path()).unwrap().count(), 301);
            }
            Err(error) => assert!(version < vec![6, 8] && error.to_string().contains("Linux 6.8"), "{error}"),
        }
    }
}
