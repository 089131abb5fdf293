//! Reads and writes image manifests and indexes (<https://github.com/opencontainers/image-spec>, manifest.md
//! and image-index.md). Docker's formats have the same fields.

use serde::{Deserialize, Serialize};
use skep_registry::Descriptor;

use crate::TransferError;
use crate::platform::Platform;

/// Docker's media types.
const DOCKER_MANIFEST: &str = "application/vnd.docker.distribution.manifest.v2+json";
pub(crate) const DOCKER_CONFIG: &str = "application/vnd.docker.container.image.v1+json";
pub(crate) const DOCKER_LAYER: &str = "application/vnd.docker.image.rootfs.diff.tar.gzip";
/// OCI's media types. That of a layer may be followed by its compression.
const OCI_MANIFEST: &str = "application/vnd.oci.image.manifest.v1+json";
const OCI_LAYER: &str = "application/vnd.oci.image.layer.v1.tar";
const OCI_CONFIG: &str = "application/vnd.oci.image.config.v1+json";
/// BuildKit sets this annotation on index entries that are not images but attestations about one.
const REFERENCE_TYPE: &str = "vnd.docker.reference.type";
/// The maximum number of layers of an image. overlayfs supports 500.
const LAYERS_MAX: usize = 500;

/// A descriptor in a manifest or index.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct ManifestEntry {
    pub(crate) media_type: String,
    pub(crate) digest: String,
    pub(crate) size: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    platform: Option<Platform>,
    #[serde(skip_serializing)]
    annotations: Option<std::collections::BTreeMap<String, String>>,
}

impl ManifestEntry {
    pub(crate) fn new(media_type: &str, digest: String, size: u64) -> Self {
        Self { media_type: media_type.to_owned(), digest, size, ..Self::default() }
    }

    pub(crate) fn descriptor(&self) -> Descriptor {
        Descriptor { media_type: self.media_type.clone(), digest: self.digest.clone(), size: self.size }
    }
}

/// A manifest or an index. Its fields decide which one it is, since the media type may be missing.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct Document {
    manifests: Option<Vec<ManifestEntry>>,
    config: Option<ManifestEntry>,
    layers: Option<Vec<ManifestEntry>>,
    artifact_type: Option<String>,
}

/// What a registry stores under a name.
#[derive(Debug)]
pub(crate) enum Content {
    /// A single image.
    Image(ImageManifest),
    /// Versions of an image for different platforms.
    Index(Vec<PlatformManifest>),
}

/// The parts of an image.
#[derive(Clone, Debug)]
pub(crate) struct ImageManifest {
    pub(crate) config: ManifestEntry,
    /// The lowest layer comes first.
    pub(crate) layers: Vec<ManifestEntry>,
}

/// One version of an image in an index.
#[derive(Clone, Debug)]
pub(crate) struct PlatformManifest {
    pub(crate) platform: Platform,
    pub(crate) manifest: Descriptor,
}

impl PlatformManifest {
    /// Whether it is another index instead of an image.
    pub(crate) fn is_index(&self) -> bool {
        [".image.index.", ".manifest.list."].iter().any(|word| self.manifest.media_type.contains(word))
    }

    /// An entry of a nested index has the platform of that index, unless it names its own.
    pub(crate) fn inside(self, index: &Self) -> Self {
        if self.platform.architecture.is_empty() {
            Self { platform: index.platform.clone(), ..self }
        } else {
            self
        }
    }
}

/// Parses a manifest or an index. Errors contain `image` as the name.
pub(crate) fn read(image: &str, bytes: &[u8]) -> Result<Content, TransferError> {
    let wrong = |reason: String| TransferError::Manifest { image: image.to_owned(), reason };
    let document: Document = serde_json::from_slice(bytes).map_err(|error| wrong(error.to_string()))?;
    if let Some(manifests) = document.manifests {
        // A scanner could take it for the image, and so check other layers than those that run.
        if document.config.is_some() || document.layers.is_some_and(|layers| !layers.is_empty()) {
            return Err(wrong("it is both an index and an image".into()));
        }
        if let Some(entry) = manifests.iter().find(|entry| !is_digest(&entry.digest)) {
            return Err(wrong(format!("its index has {:?} in place of a digest", entry.digest)));
        }
        return Ok(Content::Index(manifests.into_iter().filter_map(offer).collect()));
    }
    let config = document.config.ok_or_else(|| wrong("it does not name a configuration".into()))?;
    if let Some(kind) = document.artifact_type.filter(|kind| !kind.is_empty()) {
        return Err(TransferError::Artifact { image: image.to_owned(), kind });
    }
    if ![DOCKER_CONFIG, OCI_CONFIG, ""].contains(&config.media_type.as_str()) {
        return Err(TransferError::Artifact { image: image.to_owned(), kind: config.media_type });
    }
    let layers = document.layers.unwrap_or_default();
    if layers.len() > LAYERS_MAX {
        return Err(wrong(format!("it has {} layers, more than {LAYERS_MAX}", layers.len())));
    }
    Ok(Content::Image(ImageManifest { config, layers }))
}

/// Whether it has the form `algorithm:encoded`, whatever the algorithm. Anything else would be requested as a tag, whose content
/// nothing verifies.
fn is_digest(text: &str) -> bool {
    let is_part = |part: &str| {
        !part.is_empty()
            && part.chars().all(|letter| letter.is_ascii_alphanumeric() || "+._-=".contains(letter))
    };
    text.split_once(':').is_some_and(|(algorithm, encoded)| is_part(algorithm) && is_part(encoded))
}

/// Converts an entry of an index. None for attestations, which BuildKit stores next to images.
fn offer(entry: ManifestEntry) -> Option<PlatformManifest> {
    if entry.annotations.as_ref().is_some_and(|notes| notes.contains_key(REFERENCE_TYPE)) {
        return None;
    }
    let manifest = entry.descriptor();
    Some(PlatformManifest { platform: entry.platform.unwrap_or_default(), manifest })
}

/// Chooses the version that fits the platform best. Among equal ones it is the first, since authors list the
/// preferred version first.
pub(crate) fn choose<'a>(
    image: &str,
    offers: &'a [PlatformManifest],
    wanted: &Platform,
) -> Result<&'a Descriptor, TransferError> {
    let ranked = offers.iter().filter_map(|offer| {
        // An index with a single image may leave out the platform.
        let rank = if offer.platform.architecture.is_empty() {
            Some(u32::MAX)
        } else {
            wanted.rank(&offer.platform)
        };
        Some((rank?, &offer.manifest))
    });
    ranked.min_by_key(|(rank, _)| *rank).map(|(_, manifest)| manifest).ok_or_else(|| {
        let offered: Vec<String> = offers.iter().map(|offer| offer.platform.to_string()).collect();
        TransferError::Platform {
            image: image.to_owned(),
            wanted: wanted.to_string(),
            offered: if offered.is_empty() { "nothing".to_owned() } else { offered.join(", ") },
        }
    })
}

/// The compression of a layer with this media type, as OCI appends it to the type. None if the type is not known.
pub(crate) fn compression(media_type: &str) -> Option<&'static str> {
    match media_type.rsplit_once(".tar")?.1 {
        "" => Some(""),
        ".gzip" | "+gzip" => Some("+gzip"),
        ".zstd" | "+zstd" => Some("+zstd"),
        _ => None,
    }
}

/// Writes the manifest for a push, and returns it with its media type. All types in it are of one family, since
/// skopeo, Podman and CRI-O refuse a mixture. That is Docker's, which every registry accepts, unless a layer is not
/// compressed with gzip: only OCI has types for those.
pub(crate) fn write(config: &ManifestEntry, layers: &[ManifestEntry]) -> (&'static str, Vec<u8>) {
    let suffix = |layer: &ManifestEntry| compression(&layer.media_type).unwrap_or_default();
    let is_docker = layers.iter().all(|layer| suffix(layer) == "+gzip");
    let (own, of_config) =
        if is_docker { (DOCKER_MANIFEST, DOCKER_CONFIG) } else { (OCI_MANIFEST, OCI_CONFIG) };
    let renamed = |layer: &ManifestEntry| ManifestEntry {
        media_type: if is_docker { DOCKER_LAYER.into() } else { format!("{OCI_LAYER}{}", suffix(layer)) },
        ..layer.clone()
    };
    let document = serde_json::json!({
        "schemaVersion": 2,
        "mediaType": own,
        "config": ManifestEntry { media_type: of_config.into(), ..config.clone() },
        "layers": layers.iter().map(renamed).collect::<Vec<_>>(),
    });
    (own, document.to_string().into_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn index(text: &str) -> Vec<PlatformManifest> {
        match read("nginx", text.as_bytes()).unwrap() {
            Content::Index(offers) => offers,
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn an_index_gives_the_machines_version_and_no_attestation() {
        let offers = index(
            r#"{"manifests": [
                {"digest": "sha256:a", "size": 1, "platform": {"os": "linux", "architecture": "arm64", "variant": "v8"}},
                {"digest": "sha256:b", "size": 1, "platform": {"os": "linux", "architecture": "amd64"}},
                {"digest": "sha256:c", "size": 1, "platform": {"os": "unknown", "architecture": "unknown"},
                 "annotations": {"vnd.docker.reference.type": "attestation-manifest"}}]}"#,
        );
        assert_eq!(choose("nginx", &offers, &"linux/amd64".parse().unwrap()).unwrap().digest, "sha256:b");
        let none = choose("nginx", &offers, &"linux/s390x".parse().unwrap()).unwrap_err().to_string();
        assert_eq!(none, "nginx has no version for linux/s390x, only for linux/arm64/v8, linux/amd64");
    }

    #[test]
    fn what_is_no_image_is_named() {
        let chart = r#"{"config": {"mediaType": "application/vnd.cncf.helm.config.v1+json"}, "layers": []}"#;
        let text = read("chart", chart.as_bytes()).unwrap_err().to_string();
        assert!(text.contains("helm"), "{text}");
        assert!(read("x", b"{}").unwrap_err().to_string().contains("does not name a configuration"));
        assert!(read("x", b"<html>").is_err());
    }

    #[test]
    fn a_written_manifest_is_read_again() {
        let config = ManifestEntry::new(DOCKER_CONFIG, "sha256:c".into(), 3);
        let layers = [ManifestEntry::new(DOCKER_LAYER, "sha256:l".into(), 4)];
        let Content::Image(image) = read("x", &write(&config, &layers).1).unwrap() else {
            panic!("no image")
        };
        assert_eq!((image.config.digest.as_str(), image.layers[0].size), ("sha256:c", 4));
    }

    #[test]
    fn a_written_manifest_has_media_types_of_one_family() {
        let types = |base: &str| {
            let layers = [base, DOCKER_LAYER].map(|media_type| ManifestEntry::new(media_type, "d".into(), 1));
            let (own, bytes) = write(&ManifestEntry::default(), &layers);
            let Content::Image(image) = read("web", &bytes).unwrap() else { panic!("an index") };
            [own, &image.config.media_type, &image.layers[0].media_type, &image.layers[1].media_type]
                .map(str::to_owned)
        };
        let (gzip, zstd) = (format!("{OCI_LAYER}+gzip"), format!("{OCI_LAYER}+zstd"));
        assert_eq!(types(&gzip), [DOCKER_MANIFEST, DOCKER_CONFIG, DOCKER_LAYER, DOCKER_LAYER]);
        assert_eq!(types(&zstd), [OCI_MANIFEST, OCI_CONFIG, &zstd, &gzip]);
        assert_eq!(types(OCI_LAYER), [OCI_MANIFEST, OCI_CONFIG, OCI_LAYER, &gzip]);
    }

    #[test]
    fn an_index_refers_only_to_digests() {
        let with =
            |digest: &str| read("x", format!(r#"{{"manifests": [{{"digest": "{digest}"}}]}}"#).as_bytes());
        for wrong in ["latest", "", "sha256:", "{ha256:a"] {
            assert!(with(wrong).unwrap_err().to_string().contains("in place of a digest"), "{wrong}");
        }
        assert!(with("multihash+base58:Qm").is_ok());
    }

    #[test]
    fn an_index_that_is_also_an_image_is_refused() {
        for text in [r#"{"manifests": [], "config": {}}"#, r#"{"manifests": [], "layers": [{}]}"#] {
            assert!(read("x", text.as_bytes()).unwrap_err().to_string().contains("both an index and"));
        }
    }
}
