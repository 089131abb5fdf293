//! The API's calls for images.

use std::collections::BTreeMap;
use std::sync::Weak;

use skep_api::{HostError, HostErrorKind};
use skep_engine::{EngineEvent, EngineEvents};
use skep_image::{Error, Image, ImageStore, Removed, builtin};
use skep_model::{ImageReference, Timestamp, is_builtin_image};
use skep_rest::{DeletedImage, ImageInspect, ImageStep, ImageSummary};

use super::inspect;
use crate::housekeeping::image_budget;
use crate::state::node::Node;

/// The node's images, newest first.
pub(crate) async fn list(node: &Node) -> Result<Vec<ImageSummary>, HostError> {
    let images = blocking(node, |images| Ok(images.list())).await?;
    let mut containers = BTreeMap::<String, i64>::new();
    for container in node.engine().iter().flat_map(|engine| engine.containers.all()) {
        *containers.entry(container.info.image_id.clone()).or_default() += 1;
    }
    Ok(inspect::summaries(&images, &containers))
}

/// One image.
pub(crate) async fn inspect(node: &Node, reference: &str) -> Result<ImageInspect, HostError> {
    let reference = reference.to_owned();
    let found = blocking(node, move |images| {
        let image = find(images, &reference)?;
        let config = images.raw_config(&image.id)?;
        Ok((image, config))
    });
    let (image, config) = found.await?;
    Ok(inspect::inspected(&image, &config))
}

/// The steps that created an image.
pub(crate) async fn history(node: &Node, reference: &str) -> Result<Vec<ImageStep>, HostError> {
    let reference = reference.to_owned();
    let found = blocking(node, move |images| {
        let image = find(images, &reference)?;
        let steps = images.history(&image)?;
        Ok((image, steps))
    });
    let (image, steps) = found.await?;
    Ok(inspect::steps(&image, steps))
}

/// Adds a name to an image.
pub(crate) async fn tag(node: &Node, source: &str, target: &str) -> Result<(), HostError> {
    let (source, target) =
        (source.to_owned(), target.parse::<ImageReference>().map_err(|error| refused(error.into()))?);
    let name = target.to_string();
    let tagged = blocking(node, move |images| {
        find(images, &source)?;
        images.tag(&source, &target)?;
        images.find(&target.to_string())
    });
    announce(node, "tag", &tagged.await?.id.to_string(), Some(&name));
    Ok(())
}

/// Removes a name, and with the last name the image itself.
pub(crate) async fn remove(
    node: &Node,
    reference: &str,
    force: bool,
) -> Result<Vec<DeletedImage>, HostError> {
    let reference = reference.to_owned();
    let own = node.own();
    let removed = blocking(node, move |images| {
        let image = images.find(&reference)?;
        Ok((image.id, images.remove_unused(&reference, force, |image| user(&own, image))?))
    });
    let (id, removed) = removed.await?;
    Ok(reported(node, &id.to_string(), removed))
}

/// Removes those of these images that no container uses. Images that services need and no registry has are kept,
/// and if no manager says which ones these are, all that no registry has.
pub(crate) async fn prune(node: &Node, wanted: Vec<String>) -> Result<(Vec<DeletedImage>, u64), HostError> {
    let own = node.own();
    let named = image_budget::named(node).await;
    // Their registries may no longer give them out.
    let private = node.member(|member| member.private_images.get()).unwrap_or_default();
    let private: Vec<_> = private.iter().filter_map(|name| Some(node.images.find(name).ok()?.id)).collect();
    let is_needed = move |image: &Image| {
        image.is_local() && named.as_ref().is_none_or(|named| image_budget::is_named(image, named))
    };
    let in_use =
        move |image: &Image| user(&own, image).is_some() || is_needed(image) || private.contains(&image.id);
    let pruned = blocking(node, move |images| images.prune(&wanted, in_use)).await?;
    let mut deleted = Vec::new();
    let mut untagged = Vec::new();
    for removed in pruned.removed {
        // The names of an image come before the image itself.
        match &removed {
            Removed::Untagged(_) => untagged.push(removed),
            Removed::Deleted(id) => {
                let id = id.to_string();
                let all = std::mem::take(&mut untagged).into_iter().chain([removed]);
                deleted.extend(reported(node, &id, all.collect()));
            }
        }
    }
    Ok((deleted, pruned.freed_bytes))
}

/// The id of a container that uses the image, if any. The engine may have started a moment ago, with its first container.
fn user(node: &Weak<Node>, image: &Image) -> Option<String> {
    node.upgrade()?.engine()?.containers.image_user(&image.id.to_string())
}

/// Reports the removed names and images as events, and converts them for the answer.
fn reported(node: &Node, id: &str, removed: Vec<Removed>) -> Vec<DeletedImage> {
    let line = |removed: Removed| match removed {
        Removed::Untagged(name) => {
            announce(node, "untag", id, Some(&name));
            DeletedImage { untagged: Some(name), deleted: None }
        }
        Removed::Deleted(id) => {
            announce(node, "delete", &id.to_string(), None);
            DeletedImage { untagged: None, deleted: Some(id.to_string()) }
        }
    };
    removed.into_iter().map(line).collect()
}

/// Announces an event of an image; `name` is the name that was used.
pub(crate) fn announce(node: &Node, action: &'static str, id: &str, name: Option<&str>) {
    announce_to(&node.setup.engine.events, node.env.now(), action, (id, name));
}

/// The same, for callers that do not have the node itself.
pub(crate) fn announce_to(
    events: &EngineEvents,
    now: Timestamp,
    action: &'static str,
    (id, name): (&str, Option<&str>),
) {
    let attributes = BTreeMap::from([("name".to_owned(), name.unwrap_or(id).to_owned())]);
    let at_ns = now.as_nanos();
    events.announce(EngineEvent { kind: "image", action, id: id.to_owned(), attributes, at_ns });
}

/// Finds an image. The built-in one always exists.
pub(crate) fn find(images: &ImageStore, reference: &str) -> Result<Image, Error> {
    if is_builtin_image(reference) {
        builtin::ensure(images)?;
    }
    images.find(reference)
}

/// As [`blocking`], for work that reads what a client sends, which may take any time.
pub(crate) async fn receiving<T: Send + 'static>(
    node: &Node,
    work: impl FnOnce(&ImageStore) -> Result<T, Error> + Send + 'static,
) -> Result<T, HostError> {
    let images = node.images.clone();
    let done = node.env.spawn_waiting("receiving", move || work(&images)).await;
    done.map_err(|lost| HostError::new(HostErrorKind::Unavailable, lost))?.map_err(refused)
}

pub(crate) async fn blocking<T: Send + 'static>(
    node: &Node,
    work: impl FnOnce(&ImageStore) -> Result<T, Error> + Send + 'static,
) -> Result<T, HostError> {
    let images = node.images.clone();
    let done = node.env.spawn_blocking("images", move || work(&images)).await;
    done.map_err(|lost| HostError::new(HostErrorKind::Unavailable, lost))?.map_err(refused)
}

pub(crate) fn refused(error: Error) -> HostError {
    let kind = match &error {
        Error::NotFound(_) => HostErrorKind::NotFound,
        Error::Conflict { .. } | Error::InUse { .. } => HostErrorKind::Conflict,
        Error::File { .. } | Error::Full { .. } | Error::Damaged { .. } | Error::Process(_) => {
            HostErrorKind::Internal
        }
        _ => HostErrorKind::Invalid,
    };
    HostError::new(kind, error)
}
