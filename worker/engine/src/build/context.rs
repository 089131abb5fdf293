//! The files that a build may copy, and how a client's changes are applied to those of its last build.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::{FileTypeExt, MetadataExt, lchown};
use std::path::Path;

use skep_build::FileDigests;
use skep_files::PathWalk;
use skep_image::UnpackedDirectory;

/// Dropping it removes its files, which blocks.
#[derive(Debug)]
pub struct BuildContext {
    pub directory: UnpackedDirectory,
    pub digests: FileDigests,
}

impl BuildContext {
    pub fn new(directory: UnpackedDirectory) -> Self {
        Self { directory, digests: FileDigests::default() }
    }

    /// Takes over the files of `changes`, in which a named pipe stands for a removed file. Blocks.
    ///
    /// # Errors
    /// When files cannot be moved. The context is of no use then.
    pub fn changed(mut self, changes: &UnpackedDirectory) -> io::Result<Self> {
        self.digests = self.digests.unshared();
        merge(changes.path(), self.directory.path(), &self.digests)?;
        Ok(self)
    }
}

/// It enters only what is a real directory on both sides, and nobody else writes to them. So no link leads outside.
fn merge(changes: &Path, context: &Path, digests: &FileDigests) -> io::Result<()> {
    let mut directories = Vec::new();
    let mut walk = PathWalk::new(changes, context);
    while let Some(entry) = walk.step() {
        let (new, place) = (entry.path.symlink_metadata()?, &entry.name);
        if new.is_dir() && place.symlink_metadata().is_ok_and(|old| old.is_dir()) {
            walk.enter(&entry)?;
            directories.push((entry.name, new));
            continue;
        }
        digests.forget(place);
        skep_files::remove(place)?;
        if !new.file_type().is_fifo() {
            fs::rename(&entry.path, place)?;
        }
    }
    for (place, new) in directories {
        lchown(&place, Some(new.uid()), Some(new.gid()))?;
        File::open(&place)?.set_modified(new.modified()?)?;
        fs::set_permissions(&place, new.permissions())?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn changes_follow_no_link_of_the_kept_context() {
        let home = tempfile::tempdir().unwrap();
        let path = |name: &str| home.path().join(name);
        for directory in ["kept", "changes/link", "outside"] {
            fs::create_dir_all(path(directory)).unwrap();
        }
        std::os::unix::fs::symlink(path("outside"), path("kept/link")).unwrap();
        fs::write(path("outside/file"), "the host's").unwrap();
        fs::write(path("changes/link/file"), "the client's").unwrap();
        merge(&path("changes"), &path("kept"), &FileDigests::default()).unwrap();
        let read = |name| fs::read_to_string(path(name)).unwrap();
        assert_eq!([read("outside/file"), read("kept/link/file")], ["the host's", "the client's"]);
    }
}
