//! What builds on this node need of the store besides layers.

use std::io::Read;
use std::path::{Path, PathBuf};

use crate::layers::unpack;
use crate::store::temporary_directory::TemporaryDirectory;
use crate::{Error, Image, ImageStore};

/// The label of images that only keep layers for later builds.
pub const BUILD_LABEL: &str = "skep.build";
/// Their label with the id of the image that the build has made, if that was for a release.
pub(crate) const CACHE_OF_LABEL: &str = "skep.build.image";

impl Image {
    /// The id of the release's image with which these layers expire.
    pub(crate) fn cache_of(&self) -> Option<&str> {
        self.config.labels.get(CACHE_OF_LABEL).map(String::as_str)
    }

    /// Whether it only keeps layers for later builds.
    pub fn is_build_layer(&self) -> bool {
        self.config.labels.contains_key(BUILD_LABEL)
    }
}

/// An unpacked archive. Its files are removed when this is dropped.
#[derive(Debug)]
pub struct UnpackedDirectory {
    path: PathBuf,
    _place: TemporaryDirectory,
}

impl UnpackedDirectory {
    /// The directory with its files.
    pub fn path(&self) -> &Path {
        &self.path
    }
}

impl ImageStore {
    /// Unpacks an archive, plain or compressed, as carefully as an image's layer. But no name marks a removed file.
    ///
    /// # Errors
    /// When it is damaged or cannot be written.
    pub fn unpack_directory(&self, archive: impl Read) -> Result<UnpackedDirectory, Error> {
        let place = self.temporary_directory()?;
        let path = place.directory("root")?;
        self.reported(unpack::unpack_files(self.binary(), &path, archive))?;
        Ok(UnpackedDirectory { path, _place: place })
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn all_names_of_a_context_are_plain_names() {
        let home = tempfile::tempdir().unwrap();
        let store = ImageStore::open(&home.path().join("store")).unwrap();
        let mut archive = tar::Builder::new(Vec::new());
        for name in ["a/.wh.b", ".wh..wh..opq"] {
            let mut header = tar::Header::new_gnu();
            header.set_size(1);
            header.set_mode(0o644);
            archive.append_data(&mut header, name, b"x".as_slice()).unwrap();
        }
        let dir = store.unpack_directory(archive.into_inner().unwrap().as_slice()).unwrap();
        let path = dir.path().to_owned();
        assert_eq!(fs::read(path.join("a/.wh.b")).unwrap(), b"x");
        assert!(path.join(".wh..wh..opq").exists());
        drop(dir);
        assert!(!path.exists());
        assert!(store.unpack_directory(b"no archive".as_slice()).is_err());
    }
}
