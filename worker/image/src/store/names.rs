//! Adds and removes names of images, and removes images by name or id.

use skep_model::{ImageReference, InvalidReference};

use crate::store::temporary_directory::TemporaryDirectory;
use crate::{Error, Image, ImageId, ImageStore};

/// Number of digits of an id that are shown, as in Docker.
const SHORT_DIGITS: usize = 12;

/// One result of a removal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Removed {
    /// This name was removed; in the usual short form.
    Untagged(String),
    /// This image was removed.
    Deleted(ImageId),
}

/// An image that was removed from the store. Its files are deleted when this is dropped, which may take long.
pub(crate) struct Deletion {
    pub(crate) removed: Vec<Removed>,
    /// Size in bytes of the layers that no other image uses.
    pub(crate) freed_bytes: u64,
    _files: Option<TemporaryDirectory>,
}

impl ImageStore {
    /// Adds a name to an image, which is given by name, id or prefix of its id. If another image has the
    /// name, it loses it.
    ///
    /// # Errors
    /// When there is no such image, the new name has a digest, or the store cannot be written.
    pub fn tag(&self, source: &str, target: &ImageReference) -> Result<(), Error> {
        if target.digest().is_some() {
            let reason = "only registries assign names with a digest: use NAME[:TAG]";
            return Err(InvalidReference { text: target.to_string(), reason }.into());
        }
        let _change = self.change();
        let image = Image { for_release: false, ..self.find(source)? };
        self.reported(self.name(image, std::slice::from_ref(target)))
    }

    /// Removes a name. With the last name, also removes the image and the layers that no other image uses. If
    /// an id is given, removes all names, provided that they are in one repository or `force` is set.
    ///
    /// # Errors
    /// When there is no such image, it has several names and an id was given without `force`, or files cannot
    /// be removed.
    pub fn remove(&self, text: &str, force: bool) -> Result<Vec<Removed>, Error> {
        self.remove_unused(text, force, |_| None)
    }

    /// Like [`ImageStore::remove`], but keeps an image if `user` returns the id of a container that uses it.
    /// Names other than the last one can still be removed. `user` must not call the store.
    ///
    /// # Errors
    /// As with [`ImageStore::remove`], and [`Error::InUse`].
    pub fn remove_unused(
        &self,
        text: &str,
        force: bool,
        user: impl Fn(&Image) -> Option<String>,
    ) -> Result<Vec<Removed>, Error> {
        let change = self.change();
        let image = self.find(text)?;
        let left = left_names(&image, text, force)?;
        if left.references.is_empty() && left.repository_digests.is_empty() {
            if let Some(container) = user(&image) {
                let container = container.chars().take(SHORT_DIGITS).collect();
                return Err(Error::InUse { image: text.to_owned(), container });
            }
            let deletion = self.delete(&image)?;
            // Releases the lock before many files are deleted, so that others need not wait.
            drop(change);
            return Ok(deletion.removed);
        }
        let gone = names(&image).filter(|name| !names(&left).any(|kept| kept == *name));
        let untagged = gone.map(|name| Removed::Untagged(shown(name))).collect();
        self.reported(self.write(left))?;
        Ok(untagged)
    }

    /// Removes an image with all its names from the store. The lock on changes must be held.
    pub(crate) fn delete(&self, image: &Image) -> Result<Deletion, Error> {
        self.forget(&image.id)?;
        let layers = image.layers.iter().zip(&image.layer_bytes);
        let may_free = self.may_free_layers();
        let free = layers.filter(|(name, _)| may_free && self.known_layer(name).is_none());
        let freed_bytes = free.map(|(_, bytes)| bytes).sum();
        let files = self.take_out_layers(image.layers.iter())?;
        let untagged = names(image).map(|name| Removed::Untagged(shown(name)));
        let removed = untagged.chain([Removed::Deleted(image.id.clone())]).collect();
        Ok(Deletion { removed, freed_bytes, _files: files })
    }
}

/// The image with only those names that remain when `text` is removed.
fn left_names(image: &Image, text: &str, force: bool) -> Result<Image, Error> {
    let mut left = image.clone();
    let reference = text.parse::<ImageReference>().ok();
    let name = reference.as_ref().map(|name| name.by_digest().unwrap_or_else(|| name.canonical()));
    if let (Some(name), Some(reference)) = (name, reference)
        && names(image).any(|known| *known == name)
    {
        left.references.retain(|known| *known != name);
        left.repository_digests.retain(|known| *known != name);
        // A name with a digest belongs to the tag that it came with, and is removed with it.
        let same = |known: &String| repository(known) == reference.repository();
        if reference.digest().is_none() && !left.references.iter().any(same) {
            left.repository_digests.retain(|known| !same(known));
        }
        return Ok(left);
    }
    if !force && !is_of_one_repository(image) {
        let id = image.id.digits().chars().take(SHORT_DIGITS).collect();
        let names: Vec<String> = names(image).map(|name| shown(name)).collect();
        return Err(Error::Conflict { id, names: names.join(", ") });
    }
    left.references.clear();
    left.repository_digests.clear();
    Ok(left)
}

/// Whether the image has at most one tag, and all its names are in one repository.
fn is_of_one_repository(image: &Image) -> bool {
    let mut repositories: Vec<String> = names(image).map(|name| repository(name)).collect();
    repositories.dedup();
    image.references.len() <= 1 && repositories.len() <= 1
}

fn names(image: &Image) -> impl Iterator<Item = &String> {
    image.references.iter().chain(&image.repository_digests)
}

fn repository(canonical: &str) -> String {
    canonical.parse::<ImageReference>().map_or_else(|_| canonical.to_owned(), |name| name.repository())
}

fn shown(canonical: &str) -> String {
    canonical
        .parse::<ImageReference>()
        .map_or_else(|_| canonical.to_owned(), |reference| reference.to_string())
}
