//! Keeps the node's images within their disk budget.

use std::sync::{Arc, Weak};
use std::time::Duration;

use skep_engine::Engine;
use skep_image::Image;
use skep_node_base::images::needed::NeededImages;
use skep_node_base::state::node::Node;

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
    let Some(needed) = NeededImages::ask(&node.state).await else { return };
    let own = Arc::clone(node);
    // Asked under the store's lock, so that a container that has just been created counts.
    let collected = node.env.spawn_blocking("image budget", move || {
        own.images.collect(budget_bytes, |image| is_used(image, &needed, own.engine.running().as_deref()))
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

pub(super) fn is_used(image: &Image, needed: &NeededImages, engine: Option<&Engine>) -> bool {
    needed.is_kept(image)
        || engine.is_some_and(|engine| engine.containers.store.image_user(&image.id.to_string()).is_some())
}
