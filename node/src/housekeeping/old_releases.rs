//! Removes the images of releases that no revision needs any more.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Weak};
use std::time::{Duration, UNIX_EPOCH};

use skep_image::{Image, ImageId};
use skep_node_base::images::needed::NeededImages;
use skep_node_base::member::running::Member;
use skep_node_base::state::node::Node;

use super::image_budget::is_used;

/// How often the node looks for new images. Each release that comes may push out an old one.
const LOOK: Duration = Duration::from_secs(15);
/// How often it asks the leader otherwise.
const PERIOD: Duration = Duration::from_secs(600);
/// How often it looks for a pause between builds.
const BUILD_LOOK: Duration = Duration::from_millis(200);
/// An image that no revision has needed yet may belong to a deployment that is still on its way.
const AGE_MIN: Duration = Duration::from_secs(3600);
/// How long an image outlasts its last revision, so that a `down` and the next `up` need no new one.
const GRACE: Duration = Duration::from_secs(120);

/// The images that revisions have needed, each with the uptime since which none does.
#[derive(Debug, Default)]
struct DeployedImages(BTreeMap<ImageId, Option<Duration>>);

impl DeployedImages {
    /// Takes note of the node's images, each with whether it is needed. Returns those whose time is over.
    fn retired(&mut self, images: Vec<(ImageId, bool)>, now: Duration) -> BTreeSet<ImageId> {
        let before = std::mem::take(&mut self.0);
        for (id, is_needed) in images {
            if is_needed {
                self.0.insert(id, None);
            } else if let Some(since) = before.get(&id) {
                self.0.insert(id, since.or(Some(now)));
            }
        }
        let over = self.0.iter().filter(|(_, since)| since.is_some_and(|since| now >= since + GRACE));
        over.map(|(id, _)| id.clone()).collect()
    }
}

/// Runs as long as the node exists.
pub(crate) async fn remove_images(node: Weak<Node>, env: skep_runtime::Env) {
    let (mut deployed, mut known, mut asked_at) = (DeployedImages::default(), Vec::new(), Duration::ZERO);
    loop {
        env.sleep(LOOK).await;
        // Nothing is removed during a build. On a node that builds most of the time, one look after another would meet one.
        while node.upgrade().and_then(|node| node.engine.running()).is_some_and(|engine| engine.is_building())
        {
            env.sleep(BUILD_LOOK).await;
        }
        let Some(node) = node.upgrade() else { return };
        let present = node.images.select(|image| image.for_release.then(|| image.id.clone()));
        let is_due = !present.is_empty() && (present != known || env.uptime() >= asked_at + PERIOD);
        if is_due && remove_expired(&node, &mut deployed).await {
            (known, asked_at) = (present, env.uptime());
        }
    }
}

/// Returns false if it could not tell which images have expired.
async fn remove_expired(node: &Arc<Node>, deployed: &mut DeployedImages) -> bool {
    // A node that is locked or out of its swarm cannot know what that needs.
    let (Some(engine), Some(contacts)) = (node.engine.running(), node.state.member(Member::contacts)) else {
        return false;
    };
    let Ok(answer) = skep_manager::needed(&contacts).await else { return false };
    let needed = NeededImages::from(answer);
    let images = node.images.select(|image| Some((image.id.clone(), needed.is_kept(image))));
    let retired = deployed.retired(images, node.env.uptime());
    if engine.is_building() {
        return false;
    }
    let now = UNIX_EPOCH + Duration::from_nanos(node.env.now().as_nanos());
    let store = node.images.clone();
    let removal = node.env.spawn_blocking("old releases", move || {
        let is_old = |image: &Image| {
            store.idle_time(&image.id, now) >= if retired.contains(&image.id) { GRACE } else { AGE_MIN }
        };
        let expired = store.expired(is_old, |image| needed.is_kept(image));
        store.prune(&expired, |image| !image.for_release || is_used(image, &needed, Some(&engine)))
    });
    match removal.await {
        Ok(Ok(pruned)) if !pruned.removed.is_empty() => {
            tracing::info!(bytes = pruned.freed_bytes, "images that no revision needs were removed");
        }
        Ok(Err(error)) => tracing::warn!(%error, "cannot remove the images of old releases"),
        Ok(Ok(_)) | Err(_) => {}
    }
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_image_retires_some_time_after_its_last_revision_but_not_before_its_first() {
        let (mut deployed, id) = (DeployedImages::default(), ImageId::of(b"{}"));
        let needs = [false, false, true, false, true, false, false];
        let looks = (0..)
            .zip(needs)
            .map(|(number, is_needed)| deployed.retired(vec![(id.clone(), is_needed)], GRACE * number).len());
        assert_eq!(Vec::from_iter(looks), [0, 0, 0, 0, 0, 0, 1]);
    }
}
