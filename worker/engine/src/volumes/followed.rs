//! Recognises a directory with data under another path.
//!
//! Files in the new place prove nothing: a new checkout may have some, and the old disk may merely not be mounted.

use std::path::{Path, PathBuf};

use super::Volumes;
use super::disks::{inode_of, is_on_disk};

impl Volumes {
    /// Those of the paths that lead to the directory of a volume whose own path is not among them, each with that path. Blocks.
    pub fn directories_reached_by(&self, paths: &[PathBuf]) -> Vec<(PathBuf, String)> {
        let local = paths.iter().filter(|path| is_on_disk(path, self.store.root()));
        let identities = Vec::from_iter(local.filter_map(|path| Some((path, Identity::of(path)?))));
        let mut reached = Vec::new();
        for volume in self.all().iter().filter(|volume| !volume.is_elsewhere) {
            let Some(directory) =
                volume.directory().filter(|own| paths.iter().all(|path| path != Path::new(own)))
            else {
                continue;
            };
            let known = Identity { real: Path::new(directory).canonicalize().ok(), inode: volume.inode };
            let same = identities.iter().filter(|(_, identity)| identity.is_same(&known));
            reached.extend(same.map(|(path, _)| (PathBuf::clone(path), directory.to_owned())));
        }
        reached
    }
}

#[derive(Debug)]
struct Identity {
    /// The path without links.
    real: Option<PathBuf>,
    /// Its number and its birth time. The number alone may be that of a directory in another file system.
    inode: Option<(u64, u64)>,
}

impl Identity {
    fn of(path: &Path) -> Option<Self> {
        Some(Self { real: Some(path.canonicalize().ok()?), inode: inode_of(path) })
    }

    fn is_same(&self, known: &Self) -> bool {
        self.real == known.real
            || (self.inode == known.inode && known.inode.is_some_and(|(_, born)| born != 0))
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_link_and_a_rename_lead_to_a_directory_and_a_copy_does_not() {
        let home = tempfile::tempdir().unwrap();
        let [data, link, copy, moved] =
            ["data", "link", "copy", "moved"].map(|name| home.path().canonicalize().unwrap().join(name));
        fs::create_dir(&data).unwrap();
        fs::create_dir(&copy).unwrap();
        std::os::unix::fs::symlink(&data, &link).unwrap();
        let leads = |path: &Path, known: &Identity| Identity::of(path).unwrap().is_same(known);
        assert!(leads(&link, &Identity { real: Some(data.clone()), inode: None }));
        let known = Identity { real: None, inode: inode_of(&data) };
        fs::rename(&data, &moved).unwrap();
        assert_eq!(leads(&moved, &known), known.inode.unwrap().1 != 0);
        assert!(!leads(&copy, &known));
    }
}
