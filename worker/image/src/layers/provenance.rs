//! Information about a layer's archive: its size, the directories that it only implies, and which registries have it.

use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::Error;

/// Number of repositories remembered for a layer. A base layer may come from many; the latest are kept.
const SOURCES_MAX: usize = 32;
const ARCHIVE: &str = "archive.json";
const IMPLIED: &str = "implied.json";
const SOURCES: &str = "sources.json";

/// A layer's blob, as stored in a registry.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoteLayer {
    /// Its media type, which includes the compression.
    pub media_type: String,
    /// The digest of the blob.
    pub digest: String,
    /// Size of the blob in bytes.
    pub size: u64,
}

/// A repository that has a layer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LayerSource {
    /// Its name with the registry: `docker.io/library/nginx`.
    pub repository: String,
    /// The layer's blob in the repository.
    pub layer: RemoteLayer,
}

#[derive(Serialize, Deserialize)]
struct Archive {
    /// Size of the uncompressed archive in bytes.
    bytes: u64,
}

/// Records the size of a layer's uncompressed archive. The caller that moves the directory to its place syncs it
/// to disk.
pub(crate) fn note_size(dir: &Path, bytes: u64) -> Result<(), Error> {
    write(&dir.join(ARCHIVE), &Archive { bytes })
}

/// The size of a layer's uncompressed archive in bytes; unknown for layers that an older version unpacked.
pub(crate) fn size(dir: &Path) -> Option<u64> {
    read::<Archive>(&dir.join(ARCHIVE)).map(|archive| archive.bytes)
}

/// Records the directories for which a layer's archive has no entry, like [`note_size`].
pub(crate) fn note_implied(dir: &Path, paths: &[String]) -> Result<(), Error> {
    if paths.is_empty() { Ok(()) } else { write(&dir.join(IMPLIED), &paths) }
}

/// The directories for which a layer's archive has no entry; none for layers that an older version unpacked.
pub(crate) fn implied(dir: &Path) -> BTreeSet<PathBuf> {
    read(&dir.join(IMPLIED)).unwrap_or_default()
}

/// The repositories that have a layer, the newest last.
pub(crate) fn sources(dir: &Path) -> Vec<LayerSource> {
    read(&dir.join(SOURCES)).unwrap_or_default()
}

/// Records that a repository has a layer. A crash may lose the record; then the layer is sent there again.
pub(crate) fn add_source(dir: &Path, repository: &str, layer: RemoteLayer) -> Result<(), Error> {
    let source = LayerSource { repository: repository.to_owned(), layer };
    let mut sources = sources(dir);
    if sources.contains(&source) {
        return Ok(());
    }
    sources.retain(|known| known.repository != source.repository);
    sources.push(source);
    sources.drain(..sources.len().saturating_sub(SOURCES_MAX));
    // Layers from older versions have no directory yet.
    fs::create_dir_all(dir).map_err(Error::file(format!("create {}", dir.display())))?;
    write(&dir.join(SOURCES), &sources)
}

fn read<T: DeserializeOwned>(path: &Path) -> Option<T> {
    serde_json::from_slice(&fs::read(path).ok()?).ok()
}

fn write(path: &Path, value: &impl Serialize) -> Result<(), Error> {
    let aside = path.with_extension("new");
    let written =
        serde_json::to_vec(value).map_err(io::Error::from).and_then(|bytes| fs::write(&aside, bytes));
    let placed = written.and_then(|()| fs::rename(&aside, path));
    placed.map_err(Error::file(format!("write {}", path.display())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_repositories_are_remembered() {
        let dir = tempfile::tempdir().unwrap();
        let layer = |size| RemoteLayer { size, ..RemoteLayer::default() };
        for number in 0..40 {
            add_source(dir.path(), &format!("r/{number}"), layer(1)).unwrap();
        }
        add_source(dir.path(), "r/39", layer(2)).unwrap();
        let known = sources(dir.path());
        assert_eq!((known.len(), known[0].repository.as_str(), known[31].layer.size), (32, "r/8", 2));
        assert_eq!(size(dir.path()), None);
    }
}
