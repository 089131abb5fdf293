//! Recognizes the contents of a secret that were purged, as after a leak.

use sha2::{Digest, Sha256};
use skep_model::{Content, ContentObject};

use crate::ControlError;

/// Refuses a file that still has a content that was purged.
///
/// # Errors
/// If it has.
pub fn refuse_purged<I>(held: &ContentObject<I>, content: &Content) -> Result<(), ControlError> {
    let name = &held.spec.name;
    if held.content(held.latest()) == Some(content) || !held.purged.contains(&digest(name, content)) {
        return Ok(());
    }
    Err(ControlError::Precondition(format!(
        "the file of secret {name} has a content that was purged: put the current content in it, or declare the \
         secret as external. To use the purged one again, run skep secret update --update-from FILE {name}"
    )))
}

/// What a secret remembers of a purged content.
pub fn digest(name: &str, content: &Content) -> Content {
    Content(Sha256::new().chain_update(name).chain_update([0]).chain_update(&content.0).finalize().to_vec())
}
