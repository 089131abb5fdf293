//! Unpacks layers, whose digests are computed on the way, and other archives that may be compressed.

use std::fs::File;
use std::io::{Read, Write};
use std::os::fd::AsFd;
use std::path::Path;

use serde::{Deserialize, Serialize};
use skep_archive::{Extractor, TarReader, UnpackError, UnpackOptions, has_file};

use crate::Error;
use crate::description::digest::Hashing;
use crate::layers::outline::Recorder;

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
    let broken = |error: std::io::Error| Error::of_layer(error.into());
    let plain = Hashing::new(skep_compression::open(layer).map_err(broken)?);
    let mut tar_reader = TarReader::new(Recorder::new(plain, outline));
    let mut extractor = Extractor::of_layer(directory);
    while let Some(entry) = tar_reader.next_entry().map_err(broken)? {
        if has_file(&entry) {
            tar_reader.source().leave_out(&entry.path, entry.size).map_err(broken)?;
        }
        let named =
            |error: UnpackError| Error::of_layer(error.context(&String::from_utf8_lossy(&entry.path)));
        extractor.put(&entry, &mut tar_reader).map_err(named)?;
    }
    let implied = extractor.implied();
    let (bytes, playable) = extractor.finish().map_err(Error::of_layer)?;
    // Bytes after the end marker are part of the digest.
    let plain = tar_reader.into_source().finish().map_err(broken)?;
    let (diff_id, archive_bytes) = plain.finish().map_err(broken)?;
    Ok(Unpacked { diff_id, bytes, archive_bytes, playable, implied })
}

/// Unpacks an archive, plain or compressed, into a directory that is in use. Returns the total size of its files in bytes.
///
/// # Errors
/// If the archive is damaged, or a file cannot be written. What was written so far remains.
pub fn unpack_archive(root: impl AsFd, archive: impl Read, options: UnpackOptions) -> Result<u64, Error> {
    let plain = skep_compression::open(archive).map_err(UnpackError::from);
    plain.and_then(|plain| skep_archive::unpack(root, plain, options)).map_err(Error::of_archive)
}

/// Opens the directory for a layer.
pub(crate) fn open_directory(path: &Path) -> Result<File, Error> {
    File::open(path).map_err(Error::file(format!("open {}", path.display())))
}

#[cfg(test)]
#[path = "extract_test.rs"]
mod tests;
