//! The images from registries that this node offers to others, in case a registry fails.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use skep_image::{Image, ImageStore};
use skep_model::{Check, Finding, ImageCopy, ImageName, PulledImage};

/// The store's images from registries, once for each name.
pub(super) fn report(store: &ImageStore) -> Vec<PulledImage> {
    store.select(|image| Some(under_each_name(image))).concat()
}

fn under_each_name(image: &Image) -> Vec<PulledImage> {
    let mut is_copy_by_name: BTreeMap<&String, bool> = image.copy_of.iter().map(|tag| (tag, true)).collect();
    is_copy_by_name.extend(image.pulled_names().map(|name| (name, false)));
    let named = is_copy_by_name.into_iter().map(|(name, is_copy)| PulledImage {
        name: name.clone(),
        id: image.id.to_string(),
        created: image.created.clone(),
        is_copy,
    });
    named.collect()
}

/// The images that need a second copy, but that no other node would accept from this one: names by id.
#[derive(Debug, Default)]
pub(crate) struct UnsendableImages(Mutex<BTreeMap<String, String>>);

impl UnsendableImages {
    /// Returns those of the missing copies that this node can supply, and remembers the others. This blocks: finding out
    /// that a layer cannot be sent takes a read of all its files.
    pub(super) fn sort_out(&self, store: &ImageStore, missing: Vec<ImageCopy>) -> Vec<ImageCopy> {
        let known = self.0.lock().clone();
        let (sendable, others): (Vec<_>, Vec<_>) =
            missing.into_iter().partition(|copy| !known.contains_key(&copy.image) && can_send(store, copy));
        *self.0.lock() = others.into_iter().map(|copy| (copy.image, copy.name)).collect();
        sendable
    }

    pub(super) fn findings(&self) -> Vec<Finding> {
        let finding = |name: &String| {
            Finding::warning(Check::Network, format!("only this node has the image {name}"))
                .cause("it is stored in a way that allows no exact copy, so other nodes need its registry")
                .fix(format!("on the other nodes that may run it: skep pull {name}"))
        };
        self.0.lock().values().map(finding).collect()
    }
}

fn can_send(store: &ImageStore, copy: &ImageCopy) -> bool {
    let digest = ImageName::split(&copy.name).digest;
    let is_proven = digest.is_none_or(|digest| store.proof(digest, &copy.image).is_some());
    is_proven && store.send(&copy.image).is_ok_and(|outgoing| outgoing.is_original())
}
