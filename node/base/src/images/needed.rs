//! The images that the swarm needs on this node. Whoever removes images asks the leader first.

use std::collections::BTreeSet;

use skep_image::Image;
use skep_manager::{Needed, needed};
use skep_model::{ImageName, ImageReference};

use crate::member::running::Member;
use crate::state::local::LocalState;

#[derive(Debug, Default)]
pub struct NeededImages {
    /// The names that services use, in all forms in which the store may know them.
    names: BTreeSet<String>,
    /// See [`Needed::spare_images`].
    spare: BTreeSet<String>,
    /// See [`Needed::data_images`], in the same forms as `names`.
    of_data: BTreeSet<String>,
}

impl NeededImages {
    /// None if no manager answers. Any image may be needed then.
    pub async fn ask(state: &LocalState) -> Option<Self> {
        let Some(contacts) = state.member(Member::contacts) else { return Some(Self::default()) };
        let answer = needed(&contacts).await.inspect_err(|error| {
            tracing::debug!(%error, "no manager could return the images used by services");
        });
        answer.ok().map(Self::from)
    }

    /// Whether a service names the image.
    fn is_named(&self, image: &Image) -> bool {
        is_among(&self.names, image)
    }

    /// Whether only a user may remove the image: a service names it, or it is the last one that has worked with some data.
    pub fn is_kept(&self, image: &Image) -> bool {
        self.is_named(image) || is_among(&self.of_data, image)
    }

    /// Whether no service needs the image, or this node could get it again.
    pub fn may_prune(&self, image: &Image) -> bool {
        !self.is_named(image) || (!image.is_local() && self.spare.contains(&image.id.to_string()))
    }
}

impl From<Needed> for NeededImages {
    fn from(answer: Needed) -> Self {
        let in_all_forms = |images: &[String]| {
            let references = images.iter().filter_map(|name| name.parse::<ImageReference>().ok());
            references.flat_map(|name| names_of(&name)).collect()
        };
        Self {
            names: in_all_forms(&answer.images),
            of_data: in_all_forms(&answer.data_images),
            spare: answer.spare_images.into_iter().collect(),
        }
    }
}

fn is_among(names: &BTreeSet<String>, image: &Image) -> bool {
    let mut own = image.references.iter().chain(&image.repository_digests).chain(&image.copy_of);
    own.any(|name| names.contains(name)) || names.contains(&image.id.to_string())
}

/// An image may be stored under the tag or the digest that a service names, and the digest may be its id.
fn names_of(name: &ImageReference) -> Vec<String> {
    let implied_tag = name.digest().is_none().then_some(ImageName::DEFAULT_TAG);
    let tag = name.tag().or(implied_tag).map(|tag| name.with_tag(tag).canonical());
    let digest = name.digest().map(|digest| [format!("{}@{digest}", name.repository()), digest.to_owned()]);
    tag.into_iter().chain(digest.into_iter().flatten()).collect()
}

#[cfg(test)]
mod tests {
    use skep_image::ImageId;

    use super::*;

    fn naming(image: String, spare_images: Vec<String>) -> NeededImages {
        Needed { images: vec![image], spare_images, ..Needed::default() }.into()
    }

    #[test]
    fn what_services_name_is_used_by_tag_and_digest() {
        let digest = format!("sha256:{}", "ab".repeat(32));
        let needed = naming(format!("web:1@{digest}"), Vec::new());
        let image = |name: String| Image { references: vec![name], ..Image::default() };
        assert!(needed.is_named(&image("docker.io/library/web:1".into())));
        assert!(needed.is_named(&image(format!("docker.io/library/web@{digest}"))));
        assert!(!needed.is_named(&image("docker.io/library/web:2".into())));
        // No registry has this one, so the service names it by its id.
        let local = Image { id: ImageId::of(b"{}"), ..Image::default() };
        assert!(naming(format!("web@{}", local.id), Vec::new()).is_named(&local));
    }

    #[test]
    fn a_services_image_is_pruned_only_if_the_leader_says_so() {
        let name = format!("ghcr.io/web@sha256:{}", "ab".repeat(32));
        let id = ImageId::of(b"{}");
        let pulled = Image { id: id.clone(), repository_digests: vec![name.clone()], ..Image::default() };
        assert!(!naming(name.clone(), Vec::new()).may_prune(&pulled), "it is not named as spare");
        assert!(naming(name, vec![id.to_string()]).may_prune(&pulled));
        assert!(naming("other".into(), Vec::new()).may_prune(&pulled));
    }

    #[test]
    fn only_a_user_removes_the_image_of_data() {
        let needed = NeededImages::from(Needed { data_images: vec!["db:1".into()], ..Needed::default() });
        let image = Image { references: vec!["docker.io/library/db:1".into()], ..Image::default() };
        assert!(needed.is_kept(&image) && needed.may_prune(&image));
    }
}
