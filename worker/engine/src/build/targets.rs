//! Removes what overlayfs has written only because something was mounted for a command.

use std::fs::{self, Metadata};
use std::os::unix::fs::MetadataExt;
use std::path::{Component, Path, PathBuf};

/// The attribute of a directory that hides those with its name in lower layers.
const OPAQUE_XATTR: &str = "trusted.overlay.opaque";

/// Removes the empty file or directory at which something was mounted, and then the directories above it that are empty and new,
/// or as in the layers below but for their time. `layers` are the directories of those, the topmost first.
pub(super) fn remove(layers: &[PathBuf], written: &Path, target: &Path) {
    let mut path = Some(target);
    while let Some(place) = path.filter(|place| !place.as_os_str().is_empty()) {
        let whole = written.join(place);
        // A target that the image has is only written if the command changed something in its directory.
        if let Some(metadata) = metadata_inside(written, place) {
            let below = layers.iter().find_map(|layer| metadata_inside(layer, place));
            let same = below.is_none_or(|below| is_same_directory(&whole, &metadata, &below));
            let removed = match metadata.is_dir() {
                true if same => fs::remove_dir(&whole),
                false if same && metadata.is_file() && metadata.len() == 0 => fs::remove_file(&whole),
                _ => return,
            };
            if removed.is_err() {
                return;
            }
        }
        path = place.parent();
    }
}

/// What a layer has at a path that leads only through its own directories. The command may have replaced one of them by
/// a link, which would be resolved on the node. It has ended, so the layer does not change any more.
fn metadata_inside(layer: &Path, place: &Path) -> Option<Metadata> {
    let (mut path, mut found) = (layer.to_owned(), layer.metadata().ok()?);
    for part in place.components() {
        if !found.is_dir() || !matches!(part, Component::Normal(_)) {
            return None;
        }
        path.push(part);
        found = path.symlink_metadata().ok()?;
    }
    Some(found)
}

fn is_same_directory(path: &Path, metadata: &Metadata, below: &Metadata) -> bool {
    let look = |metadata: &Metadata| (metadata.mode(), metadata.uid(), metadata.gid());
    metadata.is_dir()
        && look(metadata) == look(below)
        && rustix::fs::lgetxattr(path, OPAQUE_XATTR, &mut [0; 1]).is_err()
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn only_traces_of_mounts_go() {
        let home = tempfile::tempdir().unwrap();
        let (below, written) = (home.path().join("below"), home.path().join("written"));
        for dir in ["below/etc", "below/root", "below/srv", "written/etc", "written/root/.cache/pip"] {
            fs::create_dir_all(home.path().join(dir)).unwrap();
        }
        fs::create_dir_all(written.join("srv/own")).unwrap();
        fs::create_dir_all(written.join("mode/new")).unwrap();
        fs::create_dir_all(below.join("mode")).unwrap();
        fs::set_permissions(written.join("mode"), fs::Permissions::from_mode(0o700)).unwrap();
        fs::write(written.join("etc/hosts"), "").unwrap();
        fs::write(written.join("srv/file"), "text").unwrap();
        for target in ["etc/hosts", "etc/hostname", "root/.cache/pip", "srv/own", "srv/file", "mode/new"] {
            remove(std::slice::from_ref(&below), &written, Path::new(target));
        }
        assert!(!written.join("etc").exists() && !written.join("root").exists());
        assert!(written.join("srv/file").exists() && !written.join("srv/own").exists());
        assert!(written.join("mode").exists() && !written.join("mode/new").exists());
    }

    #[test]
    fn nothing_is_removed_outside_the_layer() {
        let home = tempfile::tempdir().unwrap();
        let (outside, written) = (home.path().join("outside"), home.path().join("written"));
        fs::create_dir_all(outside.join("directory")).unwrap();
        fs::write(outside.join("marker"), "").unwrap();
        fs::create_dir(&written).unwrap();
        std::os::unix::fs::symlink(&outside, written.join("link")).unwrap();
        for target in ["link/marker", "link/directory", "../outside/marker"] {
            remove(&[], &written, Path::new(target));
            assert!(written.join(target).exists(), "{target}");
        }
    }
}
