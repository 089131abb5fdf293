//! Prints what a removal of images has removed.

use skep_client::Failure;
use skep_rest::DeletedImage;

use super::line;

/// Prints the removed names and images, each after the given word.
pub fn print_deleted(images: Vec<DeletedImage>, untagged: &str, deleted: &str) -> Result<(), Failure> {
    for image in images {
        image.untagged.map_or(Ok(()), |name| line(format!("{untagged}: {name}")))?;
        image.deleted.map_or(Ok(()), |id| line(format!("{deleted}: {id}")))?;
    }
    Ok(())
}
