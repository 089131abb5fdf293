//! Reads archives with an OCI image layout: `index.json` names manifests by digest and size
//! (<https://github.com/opencontainers/image-spec>, image-layout.md, image-index.md, manifest.md).

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use skep_model::ImageReference;
use skep_model::limits::IMAGE_INDEX_DEPTH_MAX;

use super::spool::{Spool, json};
use super::{Archived, ArchivedLayer};
use crate::Error;
use crate::description::digest;
use crate::description::platform::Platform;

/// The file that identifies the format.
pub(super) const INDEX: &str = "index.json";
/// The annotation that BuildKit, containerd and Docker use for the full name.
const NAME: &str = "io.containerd.image.name";
/// The annotation of the specification. Some tools write the full name into it, others only the tag.
const REF_NAME: &str = "org.opencontainers.image.ref.name";
/// BuildKit's annotation for manifests that are not images but describe one.
const ABOUT: &str = "vnd.docker.reference.type";
/// Prefixes of the media types of file system layers, OCI's and Docker's. Signatures and attestations also
/// have manifests, but their layers have other types.
const LAYER_TYPES: &[&str] = &["application/vnd.oci.image.layer.", "application/vnd.docker.image.rootfs."];
/// The type that some tools state for everything.
const ANY_TYPE: &str = "application/octet-stream";

#[derive(Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Descriptor {
    #[serde(default)]
    media_type: Option<String>,
    digest: String,
    size: u64,
    #[serde(default)]
    annotations: Option<BTreeMap<String, String>>,
    platform: Option<Platform>,
}

/// An index or a manifest. The fields that are present show which one it is, because the media type is
/// optional.
#[derive(Deserialize)]
struct Document {
    manifests: Option<Vec<Descriptor>>,
    config: Option<Descriptor>,
    layers: Option<Vec<Descriptor>>,
}

impl Document {
    /// Whether the manifest is an image, not a description of one.
    fn is_image(&self) -> bool {
        let is_layer = |layer: &Descriptor| {
            let stated = layer.media_type.as_deref().filter(|kind| !kind.is_empty() && *kind != ANY_TYPE);
            stated.is_none_or(|kind| LAYER_TYPES.iter().any(|known| kind.starts_with(known)))
        };
        self.layers.iter().flatten().all(is_layer)
    }
}

/// The images in the archive that are for this machine's platform.
pub(super) fn images(spool: &Spool) -> Result<Vec<Archived>, Error> {
    let index: Document = json(INDEX, &spool.bytes(INDEX)?)?;
    let mut search =
        ImageSearch { spool, found: BTreeMap::new(), order: Vec::new(), others: BTreeSet::new() };
    for descriptor in index.manifests.unwrap_or_default() {
        search.visit(&descriptor, None, 0)?;
    }
    if search.order.is_empty() && !search.others.is_empty() {
        let image = search.others.into_iter().collect::<Vec<_>>().join(", ");
        return Err(Error::Platform { image, machine: Platform::of_machine().to_string() });
    }
    let ImageSearch { mut found, order, .. } = search;
    let images = order.iter().filter_map(|digest| found.remove(digest));
    images.map(|(manifest, references)| image(spool, manifest, references)).collect()
}

/// The images found so far, by the digest of their manifest.
struct ImageSearch<'a> {
    spool: &'a Spool,
    found: BTreeMap<String, (Document, Vec<ImageReference>)>,
    order: Vec<String>,
    /// Other platforms that the archive has images for.
    others: BTreeSet<String>,
}

impl ImageSearch<'_> {
    /// Examines a manifest or index; returns whether it has an image for this machine.
    fn visit(
        &mut self,
        descriptor: &Descriptor,
        name: Option<ImageReference>,
        depth: usize,
    ) -> Result<bool, Error> {
        let noted = |key: &str| descriptor.annotations.as_ref().and_then(|notes| notes.get(key));
        if noted(ABOUT).is_some() {
            return Ok(false);
        }
        if let Some(platform) = descriptor.platform.as_ref().filter(|platform| !platform.fits()) {
            self.others.insert(platform.to_string());
            return Ok(false);
        }
        if depth > IMAGE_INDEX_DEPTH_MAX {
            return Err(Error::Archive(format!(
                "its indexes are nested more than {IMAGE_INDEX_DEPTH_MAX} levels deep"
            )));
        }
        let whole = |text: &&String| text.contains(['/', ':']);
        let own = noted(NAME).or_else(|| noted(REF_NAME).filter(whole));
        let name = own.map(|text| text.parse()).transpose()?.or(name);
        let document: Document = json(&descriptor.digest, &blob(self.spool, descriptor)?)?;
        if let Some(manifests) = &document.manifests {
            if document.config.is_some() || document.layers.is_some_and(|layers| !layers.is_empty()) {
                return Err(Error::Archive(format!("'{}' is both an index and an image", descriptor.digest)));
            }
            for manifest in manifests {
                // The author lists the preferred image first.
                if self.visit(manifest, name.clone(), depth + 1)? {
                    return Ok(true);
                }
            }
            return Ok(false);
        }
        if !document.is_image() {
            return Ok(false);
        }
        if !self.found.contains_key(&descriptor.digest) {
            self.order.push(descriptor.digest.clone());
        }
        let entry = self.found.entry(descriptor.digest.clone()).or_insert((document, Vec::new()));
        entry.1.extend(name);
        Ok(true)
    }
}

fn image(spool: &Spool, manifest: Document, references: Vec<ImageReference>) -> Result<Archived, Error> {
    let config =
        manifest.config.ok_or_else(|| Error::Archive("a manifest names no configuration".to_owned()))?;
    let layer = |layer: Descriptor| {
        let name = path(&layer)?;
        let place = spool.get(&name)?;
        check_size(&name, layer.size, place.size)?;
        Ok(ArchivedLayer { name, place, stated: Some((layer.digest, layer.size)) })
    };
    let layers = manifest.layers.unwrap_or_default().into_iter().map(layer).collect::<Result<_, Error>>()?;
    Ok(Archived { config: blob(spool, &config)?, references, layers })
}

/// Reads a manifest or configuration and checks its digest and size.
fn blob(spool: &Spool, descriptor: &Descriptor) -> Result<Vec<u8>, Error> {
    let name = path(descriptor)?;
    let bytes = spool.bytes(&name)?;
    check_size(&name, descriptor.size, bytes.len() as u64)?;
    let found = digest::of(&bytes);
    if found != descriptor.digest {
        return Err(Error::Mismatch {
            what: format!("'{name}'"),
            expected: descriptor.digest.clone(),
            found,
        });
    }
    Ok(bytes)
}

fn check_size(name: &str, expected: u64, found: u64) -> Result<(), Error> {
    if found == expected {
        return Ok(());
    }
    let bytes = |count| format!("{count} bytes");
    Err(Error::Mismatch { what: format!("'{name}'"), expected: bytes(expected), found: bytes(found) })
}

fn path(descriptor: &Descriptor) -> Result<String, Error> {
    Ok(format!("blobs/sha256/{}", digest::digits(&descriptor.digest)?))
}
