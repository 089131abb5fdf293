//! Directories that a layer only implies: it has `tmp/file`, but no entry for `tmp`.
//!
//! overlayfs shows a directory with the owner and mode that it has in the topmost layer, so the made-up `tmp` would hide
//! a lower one with mode 1777. The layer cannot take the lower one's mode, because images with different lower layers
//! share it. Instead, a stack in which this matters gets one more layer on top, with nothing but these directories.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, Metadata};
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
use std::path::{Path, PathBuf};

use rustix::fs::lgetxattr;

use crate::ImageStore;
use crate::description::digest;
use crate::layers::provenance;
use crate::store::store_files;

/// One layer of a stack.
struct StackedLayer<'a> {
    dir: &'a Path,
    implied: BTreeSet<PathBuf>,
}

impl ImageStore {
    /// Completes the directories of layers, the topmost first, to a stack for overlayfs.
    pub fn stack(&self, mut dirs: Vec<PathBuf>) -> Vec<PathBuf> {
        let level = |dir| {
            let name = Path::file_name(dir).unwrap_or_default().to_string_lossy();
            StackedLayer { dir, implied: provenance::implied(&store_files::archive(self.root(), &name)) }
        };
        let levels: Vec<StackedLayer<'_>> = dirs.iter().map(PathBuf::as_path).map(level).collect();
        let corrections = corrections(&levels);
        // If the disk is full, containers still start, with the modes that the layers have.
        if !corrections.is_empty()
            && let Ok(top) = self.layer_with(&corrections)
        {
            dirs.insert(0, top);
        }
        dirs
    }

    /// The layer with these directories. It is named after them, and stays for all stacks that need the same.
    fn layer_with(&self, dirs: &BTreeMap<&Path, Metadata>) -> io::Result<PathBuf> {
        let described: Vec<_> = dirs.iter().map(|(path, like)| (path, rights(like))).collect();
        let name = digest::of(format!("{described:?}").as_bytes());
        let all = self.root().join("implied");
        let place = all.join(name.trim_start_matches("sha256:"));
        if place.exists() {
            return Ok(place);
        }
        let aside = self.temporary_directory().map_err(io::Error::other)?;
        let root = aside.directory("root").map_err(io::Error::other)?;
        for (path, like) in dirs {
            let path = root.join(path);
            fs::create_dir(&path)?;
            chown(&path, Some(like.uid()), Some(like.gid()))?;
            fs::set_permissions(&path, fs::Permissions::from_mode(like.mode() & 0o7777))?;
        }
        fs::create_dir_all(&all)?;
        skep_files::sync_file_system(self.root())?;
        // Another thread may have been faster.
        fs::rename(&root, &place).or_else(|error| if place.exists() { Ok(()) } else { Err(error) })?;
        Ok(place)
    }
}

/// The directories that would show the wrong owner or mode, and their parents; each with the directory that it should be like.
fn corrections<'a>(levels: &'a [StackedLayer<'_>]) -> BTreeMap<&'a Path, Metadata> {
    // Parents come before their children.
    let paths: BTreeSet<&Path> =
        levels.iter().flat_map(|level| &level.implied).flat_map(|path| path.ancestors()).collect();
    let mut merged: BTreeMap<&Path, Vec<(&StackedLayer<'_>, Metadata)>> = BTreeMap::new();
    let mut found = BTreeMap::new();
    for path in paths {
        let parts = match path.parent() {
            None => continue,
            Some(parent) if parent.as_os_str().is_empty() => parts_of(path, levels.iter()),
            Some(parent) => parts_of(path, merged.get(parent).into_iter().flatten().map(|(level, _)| *level)),
        };
        // A directory of a single layer hides nothing, and neither does anything in it.
        if parts.len() < 2 {
            continue;
        }
        let shown = parts.first().map(|(_, dir)| rights(dir));
        merged.insert(path, parts);
        let stated = |path: &'a Path| {
            let parts = merged.get(path)?;
            let part = parts.iter().find(|(level, _)| !level.implied.contains(path)).or(parts.first())?;
            Some((path, part.1.clone()))
        };
        if stated(path).map(|(_, dir)| rights(&dir)) != shown {
            found.extend(path.ancestors().filter_map(stated));
        }
    }
    found
}

/// The directories at `path` that overlayfs merges. `levels` are those that make up its parent, so no link is followed.
fn parts_of<'a, 'b>(
    path: &Path,
    levels: impl Iterator<Item = &'a StackedLayer<'b>>,
) -> Vec<(&'a StackedLayer<'b>, Metadata)> {
    let mut parts = Vec::new();
    for level in levels {
        let place = level.dir.join(path);
        let Ok(found) = fs::symlink_metadata(&place) else { continue };
        if !found.is_dir() {
            break;
        }
        parts.push((level, found));
        if lgetxattr(&place, "trusted.overlay.opaque", &mut [0_u8; 1]).is_ok() {
            break;
        }
    }
    parts
}

fn rights(dir: &Metadata) -> (u32, u32, u32) {
    (dir.uid(), dir.gid(), dir.mode())
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use tar::{Builder, EntryType, Header};

    use super::*;
    use crate::RemoteLayer;

    /// A layer with these paths and modes. Paths that end with a slash are directories, of user 7.
    fn layer(entries: &[(&str, u32)]) -> Vec<u8> {
        let mut builder = Builder::new(Vec::new());
        for (path, mode) in entries {
            let mut header = Header::new_gnu();
            header.set_entry_type(if path.ends_with('/') {
                EntryType::Directory
            } else {
                EntryType::Regular
            });
            header.set_mode(*mode);
            header.set_uid(7);
            header.set_size(0);
            builder.append_data(&mut header, path, &[][..]).unwrap();
        }
        builder.into_inner().unwrap()
    }

    /// The stack of an image with these layers, the lowest first.
    fn stack(store: &ImageStore, layers: &[&Vec<u8>]) -> Vec<PathBuf> {
        let ids: Vec<String> = layers.iter().map(|layer| digest::of(layer)).collect();
        let config = json!({"rootfs": {"type": "layers", "diff_ids": ids}}).to_string();
        let remote = |layer: &&Vec<u8>| RemoteLayer {
            digest: digest::of(layer),
            size: layer.len() as u64,
            ..RemoteLayer::default()
        };
        let receiving = store.receive(config.as_bytes(), layers.iter().map(remote).collect()).unwrap();
        for index in receiving.missing() {
            receiving.unpack(index, layers[index].as_slice()).unwrap();
        }
        let id = receiving.finish(&[], None).unwrap();
        store.layers(&store.find(&id.to_string()).unwrap())
    }

    fn shown(stack: &[PathBuf], path: &str) -> (u32, u32) {
        let found = stack.iter().find_map(|layer| fs::metadata(layer.join(path)).ok()).unwrap();
        (found.uid(), found.mode() & 0o7777)
    }

    #[test]
    fn each_image_shows_the_directories_of_its_own_lower_layers() {
        let home = tempfile::tempdir().unwrap();
        let store = ImageStore::open(home.path()).unwrap();
        let shared = layer(&[("var/tmp/file", 0o644), ("opt/file", 0o644), ("opt/", 0o711)]);
        let open = layer(&[("var/", 0o755), ("var/tmp/", 0o1777), ("opt/", 0o700)]);
        let closed = layer(&[("var/", 0o750), ("var/tmp/", 0o700)]);
        let (one, other) = (stack(&store, &[&open, &shared]), stack(&store, &[&closed, &shared]));
        assert_eq!((shown(&one, "var"), shown(&one, "var/tmp")), ((7, 0o755), (7, 0o1777)));
        assert_eq!((shown(&other, "var"), shown(&other, "var/tmp")), ((7, 0o750), (7, 0o700)));
        assert_eq!(shown(&one, "opt"), (7, 0o711), "a later entry counts");
        assert_eq!(stack(&store, &[&open, &shared]), one);
        assert_eq!(stack(&store, &[&shared]).len(), 1);
    }

    #[test]
    fn a_removed_directory_does_not_come_back() {
        let home = tempfile::tempdir().unwrap();
        let store = ImageStore::open(home.path()).unwrap();
        let (base, implying) =
            (layer(&[("var/", 0o755), ("var/tmp/", 0o1777)]), layer(&[("var/tmp/a", 0o644)]));
        for removal in [&[(".wh.var", 0)][..], &[("var/", 0o755), ("var/.wh..wh..opq", 0)]] {
            assert_eq!(stack(&store, &[&base, &implying, &layer(removal)]).len(), 3, "{removal:?}");
        }
    }
}
