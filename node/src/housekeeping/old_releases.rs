//! Removes the images of releases that no revision needs any more.

use std::sync::{Arc, Weak};
use std::time::{Duration, UNIX_EPOCH};

use super::image_budget::is_used;
use crate::images::needed::NeededImages;
use crate::member::running::Member;
use crate::state::node::Node;

/// The time after the daemon's start, in which it finds its managers.
const FIRST_PAUSE: Duration = Duration::from_secs(15);
const PERIOD: Duration = Duration::from_secs(600);
/// A younger image may belong to a deployment that is still on its way.
const AGE_MIN: Duration = Duration::from_secs(3600);

/// Runs as long as the node exists.
pub(crate) async fn remove_images(node: Weak<Node>, env: skep_runtime::Env) {
    env.sleep(FIRST_PAUSE).await;
    while let Some(node) = node.upgrade() {
        remove_expired(node).await;
        env.sleep(PERIOD).await;
    }
}

async fn remove_expired(node: Arc<Node>) {
    // A node that is locked or out of its swarm cannot know what that needs.
    let (Some(engine), Some(contacts)) = (node.engine.running(), node.state.member(Member::contacts)) else {
        return;
    };
    if engine.is_building() || node.images.select(|image| image.for_release.then_some(())).is_empty() {
        return;
    }
    let Ok(needed) = skep_manager::needed(&contacts).await.map(NeededImages::from) else { return };
    let unused_since = UNIX_EPOCH + Duration::from_nanos(node.env.now().as_nanos()).saturating_sub(AGE_MIN);
    let store = node.images.clone();
    let removal = node.env.spawn_blocking("old releases", move || {
        let expired = store.expired(unused_since, |image| needed.is_named(image));
        store.prune(&expired, |image| !image.for_release || is_used(image, &needed, Some(&engine)))
    });
    match removal.await {
        Ok(Ok(pruned)) if !pruned.removed.is_empty() => {
            tracing::info!(bytes = pruned.freed_bytes, "images that no revision needs were removed");
        }
        Ok(Err(error)) => tracing::warn!(%error, "cannot remove the images of old releases"),
        Ok(Ok(_)) | Err(_) => {}
    }
}
