//! A cache of the manifests and indexes that registries have sent. Docker Hub counts each download of one as a pull.
//! Those of stored images stay, because other nodes ask for them (`copies.rs`).

use std::fs;
use std::io::{self, Write};
use std::path::PathBuf;

use crate::ImageStore;
use crate::description::digest;

/// Number of files that are kept, and the size in bytes of the largest. Usual ones have 1 to 10 kB.
const FILES_MAX: usize = 1000;
const BYTES_MAX: usize = 128 * 1024;

impl ImageStore {
    /// The manifest or index with this digest, if the cache has it undamaged.
    pub fn cached_manifest(&self, wanted: &str) -> Option<Vec<u8>> {
        let bytes = fs::read(self.manifests().join(digest::digits(wanted).ok()?)).ok()?;
        (digest::of(&bytes) == wanted).then_some(bytes)
    }

    /// Adds a manifest or index to the cache, in place of the oldest if it is full. If that fails, the manifest is
    /// downloaded again the next time.
    pub fn cache_manifest(&self, bytes: &[u8]) {
        let name = digest::of(bytes);
        if bytes.len() <= BYTES_MAX && self.cached_manifest(&name).is_none() {
            let _ = self.write_manifest(name.trim_start_matches("sha256:"), bytes);
        }
    }

    fn write_manifest(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        let dir = self.manifests();
        fs::create_dir_all(&dir)?;
        let mut files: Vec<fs::DirEntry> = fs::read_dir(&dir)?.flatten().collect();
        if files.len() >= FILES_MAX {
            let needed = self.manifests_in_proofs();
            files.retain(|file| !needed.contains(&format!("sha256:{}", file.file_name().display())));
            files.sort_by_cached_key(|file| file.metadata().and_then(|facts| facts.modified()).ok());
            files.iter().rev().skip(FILES_MAX - 1).try_for_each(|file| fs::remove_file(file.path()))?;
        }
        // Not truncated first: another pull may be writing or reading the same bytes.
        let mut file = fs::File::options().write(true).create(true).truncate(false).open(dir.join(name))?;
        file.write_all(bytes)?;
        file.set_len(bytes.len() as u64)?;
        file.sync_all()
    }

    fn manifests(&self) -> PathBuf {
        self.root().join("manifests")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_manifest_of_a_stored_image_stays() {
        let home = tempfile::tempdir().unwrap();
        let store = ImageStore::open(home.path()).unwrap();
        let id = crate::ImageId::of(b"{}");
        let manifest = format!(r#"{{"config":{{"digest":"{id}"}}}}"#);
        let name = digest::of(manifest.as_bytes());
        store.cache_manifest(manifest.as_bytes());
        let repository_digests = vec![format!("docker.io/library/web@{name}")];
        store.write(crate::Image { id, repository_digests, ..Default::default() }).unwrap();
        (0..2 * FILES_MAX)
            .for_each(|number| fs::write(store.manifests().join(number.to_string()), "").unwrap());
        store.cache_manifest(b"{}");
        assert!(store.cached_manifest(&name).is_some());
    }

    #[test]
    fn the_cache_is_bounded_and_gives_nothing_damaged() {
        let home = tempfile::tempdir().unwrap();
        let store = ImageStore::open(home.path()).unwrap();
        fs::create_dir(store.manifests()).unwrap();
        (0..FILES_MAX).for_each(|number| fs::write(store.manifests().join(number.to_string()), "").unwrap());
        let name = digest::of(b"{}");
        store.cache_manifest(b"{}");
        assert_eq!(store.cached_manifest(&name).unwrap(), b"{}");
        assert_eq!(fs::read_dir(store.manifests()).unwrap().count(), FILES_MAX);
        fs::write(store.manifests().join(digest::digits(&name).unwrap()), "{").unwrap();
        assert_eq!((store.cached_manifest(&name), store.cached_manifest("sha256:../x")), (None, None));
    }
}
