//! Writes images to one archive: an OCI image layout (<https://github.com/opencontainers/image-spec>,
//! image-layout.md) that also has the `manifest.json` of `docker save`.

use std::collections::BTreeSet;
use std::io::{self, Write};

use serde_json::{Value, json};
use skep_model::ImageReference;
use tar::{EntryType, Header};

use crate::description::config::ConfigFile;
use crate::description::digest;
use crate::{Error, ImageId, ImageStore, OutgoingImage};

const CONFIG_TYPE: &str = "application/vnd.oci.image.config.v1+json";
const LAYER_TYPE: &str = "application/vnd.oci.image.layer.v1.tar";
const MANIFEST_TYPE: &str = "application/vnd.oci.image.manifest.v1+json";
const INDEX_TYPE: &str = "application/vnd.oci.image.index.v1+json";
const BLOCK_BYTES: u64 = 512;
/// A tar archive ends with two empty blocks.
const END_BYTES: usize = 1024;

/// Images that are being written to an archive. Their files are protected from removal until this is dropped.
#[derive(Debug)]
pub struct ImageExport {
    images: Vec<SavedImage>,
}

#[derive(Debug)]
struct SavedImage {
    sending: OutgoingImage,
    names: BTreeSet<ImageReference>,
    manifest: Vec<u8>,
}

impl ImageStore {
    /// Starts to save images. As in Docker, a name with a tag saves that image, a name without a tag saves
    /// all tags of the repository, and an id saves the image without a name.
    ///
    /// # Errors
    /// When there is no such image, or its files cannot be read.
    pub fn save(&self, names: &[String]) -> Result<ImageExport, Error> {
        let mut wanted: Vec<(ImageId, BTreeSet<ImageReference>)> = Vec::new();
        for text in names {
            for (id, name) in self.named(text)? {
                match wanted.iter_mut().find(|(known, _)| *known == id) {
                    Some((_, names)) => names.extend(name),
                    None => wanted.push((id, name.into_iter().collect())),
                }
            }
        }
        let image = |(id, names): (ImageId, _)| {
            let sending = self.send(id.digits())?;
            let manifest = manifest(&sending);
            Ok(SavedImage { sending, names, manifest })
        };
        Ok(ImageExport { images: wanted.into_iter().map(image).collect::<Result<_, Error>>()? })
    }

    /// The images that a text refers to, each with the name under which it is saved.
    fn named(&self, text: &str) -> Result<Vec<(ImageId, Option<ImageReference>)>, Error> {
        let reference = text.parse::<ImageReference>().ok();
        // A tag can be added only to a name without tag and digest.
        let whole = reference.as_ref().filter(|_| format!("{text}:latest").parse::<ImageReference>().is_ok());
        if let Some(repository) = whole.map(ImageReference::repository) {
            let images = self.list();
            let names = images.iter().flat_map(|image| image.references.iter().map(|name| (&image.id, name)));
            let parsed = names.filter_map(|(id, name)| Some((id, name.parse::<ImageReference>().ok()?)));
            let tags = parsed.filter(|(_, name)| name.repository() == repository);
            let found: Vec<_> = tags.map(|(id, name)| (id.clone(), Some(name))).collect();
            if !found.is_empty() {
                return Ok(found);
            }
        }
        let image = self.find(text)?;
        let name = reference.filter(|name| image.references.contains(&name.canonical()));
        Ok(vec![(image.id, name)])
    }
}

impl ImageExport {
    /// Writes the archive. A layer that several images share is written only once.
    ///
    /// # Errors
    /// When files cannot be read, or `out` fails. The archive is then incomplete.
    pub fn write(&self, out: &mut impl Write) -> Result<(), Error> {
        let failed = || Error::file("write the image archive");
        let mut archive = Archive { out, written: BTreeSet::new() };
        archive.file("oci-layout", br#"{"imageLayoutVersion":"1.0.0"}"#).map_err(failed())?;
        archive.file("index.json", self.index().to_string().as_bytes()).map_err(failed())?;
        archive.file("manifest.json", self.docker_manifest().to_string().as_bytes()).map_err(failed())?;
        for dir in ["blobs/", "blobs/sha256/"] {
            archive.header(dir, EntryType::Directory, 0).map_err(failed())?;
        }
        for image in &self.images {
            archive.blob(&image.manifest).map_err(failed())?;
            archive.blob(image.sending.config()).map_err(failed())?;
            for (index, layer) in image.sending.layers().iter().enumerate() {
                if archive.written.insert(layer.diff_id.clone()) {
                    archive.header(&path(&layer.diff_id), EntryType::Regular, layer.size).map_err(failed())?;
                    image.sending.tar(index, archive.out)?;
                    archive.pad(layer.size).map_err(failed())?;
                }
            }
        }
        archive.out.write_all(&[0; END_BYTES]).map_err(failed())?;
        archive.out.flush().map_err(failed())
    }

    fn index(&self) -> Value {
        let manifests = self.images.iter().flat_map(|image| {
            let mut plain =
                descriptor(MANIFEST_TYPE, &digest::of(&image.manifest), image.manifest.len() as u64);
            if let Ok(file) = ConfigFile::parse(image.sending.config()) {
                plain["platform"] = json!(file.platform);
            }
            let named = |name: &ImageReference| {
                let mut named = plain.clone();
                named["annotations"] = json!({
                    "io.containerd.image.name": name.canonical(),
                    "org.opencontainers.image.ref.name": name.tag(),
                });
                named
            };
            let named: Vec<Value> = image.names.iter().map(named).collect();
            if named.is_empty() { vec![plain] } else { named }
        });
        let manifests: Vec<Value> = manifests.collect();
        json!({ "schemaVersion": 2, "mediaType": INDEX_TYPE, "manifests": manifests })
    }

    fn docker_manifest(&self) -> Value {
        let item = |image: &SavedImage| {
            let tags: Vec<String> = image.names.iter().map(ToString::to_string).collect();
            let layers: Vec<String> =
                image.sending.layers().iter().map(|layer| path(&layer.diff_id)).collect();
            // Docker writes null if an image has no name.
            let tags = if tags.is_empty() { Value::Null } else { json!(tags) };
            json!({ "Config": path(&image.sending.id().to_string()), "RepoTags": tags, "Layers": layers })
        };
        self.images.iter().map(item).collect()
    }
}

fn manifest(sending: &OutgoingImage) -> Vec<u8> {
    let layers = sending.layers().iter().map(|layer| descriptor(LAYER_TYPE, &layer.diff_id, layer.size));
    let config = descriptor(CONFIG_TYPE, &sending.id().to_string(), sending.config().len() as u64);
    let layers: Vec<Value> = layers.collect();
    let manifest =
        json!({ "schemaVersion": 2, "mediaType": MANIFEST_TYPE, "config": config, "layers": layers });
    manifest.to_string().into_bytes()
}

fn descriptor(media_type: &str, digest: &str, size: u64) -> Value {
    json!({ "mediaType": media_type, "digest": digest, "size": size })
}

fn path(digest: &str) -> String {
    format!("blobs/{}", digest.replace(':', "/"))
}

/// A tar archive that is written step by step.
struct Archive<'a, W: Write> {
    out: &'a mut W,
    /// Digests of the blobs written so far.
    written: BTreeSet<String>,
}

impl<W: Write> Archive<'_, W> {
    fn blob(&mut self, bytes: &[u8]) -> io::Result<()> {
        let digest = digest::of(bytes);
        if self.written.insert(digest.clone()) { self.file(&path(&digest), bytes) } else { Ok(()) }
    }

    fn file(&mut self, path: &str, bytes: &[u8]) -> io::Result<()> {
        self.header(path, EntryType::Regular, bytes.len() as u64)?;
        self.out.write_all(bytes)?;
        self.pad(bytes.len() as u64)
    }

    fn header(&mut self, path: &str, kind: EntryType, size: u64) -> io::Result<()> {
        let mut header = Header::new_gnu();
        header.set_path(path)?;
        header.set_entry_type(kind);
        header.set_mode(if kind == EntryType::Directory { 0o755 } else { 0o644 });
        header.set_uid(0);
        header.set_gid(0);
        header.set_mtime(0);
        header.set_size(size);
        header.set_cksum();
        self.out.write_all(header.as_bytes())
    }

    fn pad(&mut self, size: u64) -> io::Result<()> {
        let padding = size.next_multiple_of(BLOCK_BYTES) - size;
        io::copy(&mut io::Read::take(io::repeat(0), padding), self.out).map(drop)
    }
}
