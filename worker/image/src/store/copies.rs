//! Names the images from registries that other nodes have sent.
//!
//! A node is not trusted to say which image a name stands for. A digest is proven by the registry's manifests, each of
//! which has the digest of the next. A tag cannot be proven, so the copy only remembers it.

use std::collections::BTreeSet;

use serde::Deserialize;
use skep_model::ImageReference;

use crate::{Error, ImageId, ImageStore};

/// The most manifests in a proof: an index, indexes inside it, and the image's manifest.
const PROOF_LENGTH_MAX: usize = 4;

/// What a manifest or an index refers to.
#[derive(Deserialize)]
struct ManifestLinks {
    config: Option<ManifestLink>,
    manifests: Option<Vec<ManifestLink>>,
}

#[derive(Deserialize)]
struct ManifestLink {
    digest: String,
}

impl ImageStore {
    /// The cached manifests that lead from a registry's digest to the image with this id. None if one is missing, or the
    /// digest stands for another image.
    pub fn proof(&self, digest: &str, id: &str) -> Option<Vec<Vec<u8>>> {
        let mut seen = BTreeSet::new();
        self.proof_within(digest, id, PROOF_LENGTH_MAX, &mut seen)
    }

    /// Caches the manifests that another node has sent, and returns whether the digest is now proven.
    pub fn accept_proof(&self, manifests: &[Vec<u8>], digest: &str, id: &str) -> bool {
        manifests.iter().take(PROOF_LENGTH_MAX).for_each(|bytes| self.cache_manifest(bytes));
        self.proof(digest, id).is_some()
    }

    /// Records that an image is the one that a registry has under `name`.
    ///
    /// # Errors
    /// If the image is gone, the name has a digest that is not proven, or the store cannot be written.
    pub fn name_copy(&self, id: &str, name: &ImageReference) -> Result<(), Error> {
        let _change = self.change();
        let mut image = self.find(id)?;
        if let Some(digest) = name.digest() {
            self.proof(digest, id).ok_or_else(|| Error::NotFound(name.to_string()))?;
            return self.reported(self.name(image, std::slice::from_ref(name)));
        }
        let tag = name.canonical();
        if image.copy_of.contains(&tag) {
            return Ok(());
        }
        for mut older in self.select(|other| other.copy_of.contains(&tag).then(|| other.clone())) {
            older.copy_of.retain(|known| *known != tag);
            self.reported(self.write(older))?;
        }
        image.copy_of.push(tag);
        self.reported(self.write(image))
    }

    /// The digests of the manifests that prove the names of the stored images.
    pub(crate) fn manifests_in_proofs(&self) -> BTreeSet<String> {
        let named: Vec<(ImageId, Vec<String>)> =
            self.select(|image| Some((image.id.clone(), image.repository_digests.clone())));
        let mut digests = BTreeSet::new();
        for (id, names) in &named {
            let proofs = names.iter().filter_map(|name| self.proof(name.rsplit_once('@')?.1, &id.0));
            digests.extend(proofs.flatten().map(|bytes| crate::description::digest::of(&bytes)));
        }
        digests
    }

    fn proof_within(
        &self,
        digest: &str,
        id: &str,
        length: usize,
        seen: &mut BTreeSet<String>,
    ) -> Option<Vec<Vec<u8>>> {
        if length == 0 || !seen.insert(digest.to_owned()) {
            return None;
        }
        let bytes = self.cached_manifest(digest)?;
        let mut proof = match serde_json::from_slice(&bytes).ok()? {
            ManifestLinks { config: Some(config), manifests: None } if config.digest == id => Vec::new(),
            ManifestLinks { config: None, manifests: Some(entries) } => {
                entries.iter().find_map(|entry| self.proof_within(&entry.digest, id, length - 1, seen))?
            }
            _ => return None,
        };
        proof.push(bytes);
        Some(proof)
    }
}
