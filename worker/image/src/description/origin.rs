//! Whether a registry has an image, or only nodes.
//!
//! An image that a registry has is named by the digest of its manifest there. For all others the id takes that
//! place, in the same form: `docker.io/library/web@sha256:ID`.

use skep_model::ImageReference;

use crate::description::digest;
use crate::{Image, ImageId};

impl Image {
    /// Whether services may use the image although no registry has it, at least not under one of its names.
    pub fn is_local(&self) -> bool {
        let is_used_by_id = self.repository_digests.iter().any(|name| name.ends_with(&self.id.0));
        let is_from_registry = self.registry_names().next().is_some() || !self.copy_of.is_empty();
        is_used_by_id || self.local_names().next().is_some() || !is_from_registry
    }

    /// The tags and digests under which a registry has it, in canonical form.
    pub fn pulled_names(&self) -> impl Iterator<Item = &String> {
        let tags = self.references.iter().filter(|name| !self.local_names().any(|local| local == *name));
        tags.chain(self.registry_names())
    }

    /// Those of its names under which no registry is known to have it, in canonical form.
    pub fn local_names(&self) -> impl Iterator<Item = &String> {
        self.references.iter().filter(|name| {
            let repository = name.parse::<ImageReference>().map(|name| name.repository());
            let known = |digest: &String| {
                digest.rsplit_once('@').map(|(known, _)| known) == repository.as_deref().ok()
            };
            !self.registry_names().any(known)
        })
    }

    /// The digests to show to users. The id among them is left out unless the image has no other name, because no
    /// registry knows it.
    pub fn shown_digests(&self) -> Vec<String> {
        let known: Vec<String> = self.registry_names().cloned().collect();
        if known.is_empty() && self.references.is_empty() { self.repository_digests.clone() } else { known }
    }

    fn registry_names(&self) -> impl Iterator<Item = &String> {
        self.repository_digests.iter().filter(|name| !name.ends_with(&self.id.0))
    }
}

impl ImageId {
    /// The id of the image with this configuration.
    pub fn of(config: &[u8]) -> Self {
        Self(digest::of(config))
    }

    /// The id as the digest in this name, if it has one. It may also be the digest of a registry's manifest.
    pub fn in_name(name: &ImageReference) -> Option<Self> {
        name.digest().map(|digest| Self(digest.to_owned()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_local_unless_its_repository_has_a_digest_of_a_registry() {
        let (id, manifest) = (format!("sha256:{}", "ab".repeat(32)), format!("sha256:{}", "cd".repeat(32)));
        let image = |names: &[&str], digests: &[&str]| Image {
            id: ImageId(id.clone()),
            references: names.iter().map(|name| (*name).to_owned()).collect(),
            repository_digests: digests.iter().map(|name| (*name).to_owned()).collect(),
            ..Image::default()
        };
        let local = |image: &Image| (image.is_local(), image.local_names().count());
        assert_eq!(local(&image(&["docker.io/library/web:1"], &[])), (true, 1));
        assert_eq!(local(&image(&[], &[])), (true, 0));
        let pulled = format!("docker.io/library/web@{manifest}");
        assert_eq!(local(&image(&["docker.io/library/web:1"], &[&pulled])), (false, 0));
        assert_eq!(
            local(&image(&["docker.io/library/web:1", "docker.io/library/own:1"], &[&pulled])),
            (true, 1)
        );
        let copied = format!("docker.io/library/web@{id}");
        assert_eq!(local(&image(&[], &[&copied])), (true, 0));
        assert_eq!(local(&image(&["docker.io/library/web:1"], &[&copied, &pulled])), (true, 0));
    }
}
