//! Keeps the node's images within their disk budget.

use std::collections::BTreeSet;
use std::sync::{Arc, Weak};
use std::time::Duration;

use skep_engine::Engine;
use skep_image::Image;
use skep_manager::needed;
use skep_model::{ImageName, ImageReference};

use crate::member::running::Member;
use crate::state::local::LocalState;
use crate::state::node::Node;

/// How often the size of the images is checked.
const PERIOD: Duration = Duration::from_secs(60);

/// Removes unused images whenever all images together take more than `budget_bytes`. The image whose last use
/// is longest ago is removed first. A budget of 0 means that there is none.
pub(crate) async fn keep(node: Weak<Node>) {
    while let Some(node) = node.upgrade() {
        let (seen, settings) = node.settings.get_versioned();
        if settings.image_budget_bytes != 0 {
            tidy(&node, settings.image_budget_bytes).await;
        }
        let (env, settings) = (node.env.clone(), node.settings.clone());
        drop(node);
        // Whether the time is over or the budget may have changed: look again.
        let _ = env.timeout(PERIOD, settings.changed(seen)).await;
    }
}

async fn tidy(node: &Arc<Node>, budget_bytes: u64) {
    let images = node.images.list();
    // Layers that several images share are counted several times here. The store counts them correctly before
    // it removes anything.
    if images.iter().map(|image| image.size_bytes).sum::<u64>() <= budget_bytes {
        return;
    }
    // Images that services name may be needed on this node at any moment, so nothing is removed if no manager
    // answers.
    let Some(named) = named(&node.state).await else { return };
    let own = Arc::clone(node);
    // Asked under the store's lock, so that a container that has just been created counts.
    let collected = node.env.spawn_blocking("image budget", move || {
        own.images.collect(budget_bytes, |image| is_used(image, &named, own.engine.running().as_deref()))
    });
    match collected.await {
        Ok(Ok(removed)) if !removed.is_empty() => {
            tracing::info!(removed = removed.len(), "images that nothing used were removed to free space");
        }
        Ok(Err(error)) => {
            tracing::warn!(%error, "images exceed their disk budget, but cannot be removed")
        }
        Ok(Ok(_)) | Err(_) => {}
    }
}

/// The image names that services of the swarm use, in all forms in which the store may know them; none if no
/// manager answers.
pub(crate) async fn named(state: &LocalState) -> Option<BTreeSet<String>> {
    let Some(contacts) = state.member(Member::contacts) else { return Some(BTreeSet::new()) };
    let names = needed(&contacts).await.inspect_err(|error| {
        tracing::debug!(%error, "no manager could return the images used by services");
    });
    let names = names.ok()?.images;
    let read = names.iter().filter_map(|name| name.parse::<ImageReference>().ok());
    Some(read.flat_map(|name| names_of(&name)).collect())
}

/// An image may be stored under the tag or the digest that a service names, and the digest may be its id.
fn names_of(name: &ImageReference) -> Vec<String> {
    let implied_tag = name.digest().is_none().then_some(ImageName::DEFAULT_TAG);
    let tag = name.tag().or(implied_tag).map(|tag| name.with_tag(tag).canonical());
    let digest = name.digest().map(|digest| [format!("{}@{digest}", name.repository()), digest.to_owned()]);
    tag.into_iter().chain(digest.into_iter().flatten()).collect()
}

/// Whether a service names the image.
pub(crate) fn is_named(image: &Image, named: &BTreeSet<String>) -> bool {
    let mut names = image.references.iter().chain(&image.repository_digests).chain(&image.copy_of);
    names.any(|name| named.contains(name)) || named.contains(&image.id.to_string())
}

fn is_used(image: &Image, named: &BTreeSet<String>, engine: Option<&Engine>) -> bool {
    is_named(image, named)
        || engine.is_some_and(|engine| engine.containers.store.image_user(&image.id.to_string()).is_some())
}

#[cfg(test)]
mod tests {
    use skep_image::ImageId;

    use super::*;

    #[test]
    fn what_services_name_is_used_by_tag_and_digest() {
        let digest = format!("sha256:{}", "ab".repeat(32));
        let name: ImageReference = format!("web:1@{digest}").parse().unwrap();
        let named: BTreeSet<String> = names_of(&name).into_iter().collect();
        let image = |name: String| Image { references: vec![name], ..Image::default() };
        assert!(is_used(&image("docker.io/library/web:1".into()), &named, None));
        assert!(is_used(&image(format!("docker.io/library/web@{digest}")), &named, None));
        assert!(!is_used(&image("docker.io/library/web:2".into()), &named, None));
        // No registry has this one, so the service names it by its id.
        let local = Image { id: ImageId::of(b"{}"), ..Image::default() };
        let named = names_of(&format!("web@{}", local.id).parse().unwrap()).into_iter().collect();
        assert!(is_used(&local, &named, None));
    }
}
