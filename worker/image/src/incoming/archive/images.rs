//! Finds the images in an archive of any format.

use super::archived::Archived;
use super::spool::Spool;
use super::{docker, oci};
use crate::Error;

/// The images for this machine's platform.
///
/// # Errors
/// When the archive's format is unknown, it is damaged, or it has only images for other platforms.
pub(crate) fn images(spool: &Spool) -> Result<Vec<Archived>, Error> {
    // The OCI format is tried first: newer versions of `docker save` write both, and only this one states
    // digests and sizes.
    let images = if spool.find(oci::INDEX).is_some() {
        oci::images(spool)?
    } else if spool.find(docker::MANIFEST).is_some() {
        docker::images(spool)?
    } else {
        return Err(Error::Archive(
            "it has neither index.json nor manifest.json, so it is not made by 'docker save' or an OCI tool; \
             a root file system goes in by import"
                .to_owned(),
        ));
    };
    if images.is_empty() {
        return Err(Error::Archive("it holds no image".to_owned()));
    }
    Ok(images)
}
