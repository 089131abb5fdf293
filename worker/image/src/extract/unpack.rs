//! Unpacks one layer, and computes its digest on the way.

use std::fs::File;
use std::io::{Read, Write};
use std::path::Path;

use serde::{Deserialize, Serialize};

use super::extractor;
use super::extractor::Extractor;
use super::reason::Reason;
use crate::Error;
use crate::digest::Hashing;
use crate::outline::Recorder;
use crate::tar_reader::TarReader;

/// The result of unpacking a layer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Unpacked {
    /// The digest of the uncompressed archive.
    pub(crate) diff_id: String,
    /// Total size of the files in bytes.
    pub(crate) bytes: u64,
    /// Size of the uncompressed archive in bytes.
    pub(crate) archive_bytes: u64,
    /// Whether the archive can be restored from the outline and the files. This is not possible if one file
    /// of the layer replaced another.
    pub(crate) playable: bool,
    /// The paths of directories that have no entry of their own.
    #[serde(default)]
    pub(crate) implied: Vec<String>,
}

/// Unpacks a layer, plain or compressed, into a directory, and writes its outline.
///
/// # Errors
/// When the layer is damaged, has a path outside the directory, or cannot be written. Files written so far
/// remain.
pub(crate) fn extract(directory: &File, layer: impl Read, outline: impl Write) -> Result<Unpacked, Error> {
    let broken = |error: std::io::Error| Error::from(Reason::from(error));
    let plain = Hashing::new(skep_compression::open(layer).map_err(broken)?);
    let mut tar_reader = TarReader::new(Recorder::new(plain, outline));
    let mut extractor = Extractor::of_layer(directory);
    while let Some(entry) = tar_reader.next().map_err(broken)? {
        if extractor::has_file(&entry) {
            tar_reader.source().leave_out(&entry.path, entry.size).map_err(broken)?;
        }
        let named = |reason: Reason| reason.of(&String::from_utf8_lossy(&entry.path));
        extractor.put(&entry, &mut tar_reader).map_err(named)?;
    }
    let implied = extractor.implied();
    let (bytes, playable) = extractor.finish()?;
    // Bytes after the end marker are part of the digest.
    let plain = tar_reader.into_source().finish().map_err(broken)?;
    let (diff_id, archive_bytes) = plain.finish().map_err(broken)?;
    Ok(Unpacked { diff_id, bytes, archive_bytes, playable, implied })
}

/// Opens the directory for a layer.
pub(crate) fn open_directory(path: &Path) -> Result<File, Error> {
    File::open(path).map_err(Error::file(format!("open {}", path.display())))
}
