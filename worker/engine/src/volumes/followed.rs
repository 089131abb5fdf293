//! Recognises a directory with data under another path.
//!
//! Files in the new place prove nothing: a new checkout may have some, and the old disk may merely not be mounted.

use std::path::{Path, PathBuf};

use super::Volumes;
use super::disks::{inode_of, is_on_disk};

impl Volumes {
    /// The directories of volumes that are not among these paths, but to which one of them leads. Blocks.
    pub fn directories_reached_by(&self, paths: &[PathBuf]) -> Vec<String> {
        let local = paths.iter().filter(|path| is_on_disk(path, self.store.root()));
        let real = Vec::from_iter(local.filter_map(|path| path.canonicalize().ok()));
        let reached = self.all().into_iter().filter_map(|volume| {
            let directory = volume.directory().filter(|_| !volume.is_elsewhere)?;
            let is_other = paths.iter().all(|path| path != Path::new(directory));
            (is_other && is_among(&real, Path::new(directory), volume.inode)).then(|| directory.to_owned())
        });
        reached.collect()
    }
}

/// `inode` is the one that the directory had when it was last used. Its number alone may be that of another file system's directory.
fn is_among(real: &[PathBuf], directory: &Path, inode: Option<(u64, u64)>) -> bool {
    let has_birth_time = inode.is_some_and(|(_, born)| born != 0);
    directory.canonicalize().is_ok_and(|own| real.contains(&own))
        || (has_birth_time && real.iter().any(|path| inode_of(path) == inode))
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
        assert!(is_among(std::slice::from_ref(&data), &link, None));
        let inode = inode_of(&data);
        fs::rename(&data, &moved).unwrap();
        assert_eq!(is_among(&[moved], &data, inode), inode.unwrap().1 != 0);
        assert!(!is_among(&[copy], &data, inode));
    }
}
