//! The way into the reader of manifests for `tests/fuzz`.

use crate::TransferError;
use crate::manifest::{Content, choose, read, write};
use crate::platform::Platform;

/// Reads a manifest or an index as a pull does. Returns the manifest that a push would write for the same image, or for
/// an index the digest of the version for this machine.
///
/// # Errors
/// When it is refused, or has nothing for this machine.
pub fn manifest(bytes: &[u8]) -> Result<Vec<u8>, TransferError> {
    match read("image", bytes)? {
        Content::Image(image) => Ok(write(&image.config, &image.layers).1),
        Content::Index(offers) => {
            choose("image", &offers, &Platform::of_machine()).map(|chosen| chosen.digest.clone().into_bytes())
        }
    }
}
