//! Warns of the volumes that images declare. Compose hands them on to a service's next container; a task gets new ones.

use skep_rest::ImageInspect;

use super::deployed;
use crate::client::{Client, Query};
use crate::failure::Failure;
use crate::output;

/// Names each such path at which a service mounts nothing. Only images on this node can be looked at.
pub(crate) async fn warn_of_image_volumes(client: &Client, stack: &str) -> Result<(), Failure> {
    for (name, spec) in deployed::specs(client, stack).await? {
        let container = spec.task.container;
        let path = format!("/images/{}/json", Query::segment(&container.image));
        let Ok(image) = client.get::<ImageInspect>(&path).await else { continue };
        let is_mounted = |path: &str| {
            container
                .mounts
                .iter()
                .any(|mount| mount.target.trim_end_matches('/') == path.trim_end_matches('/'))
        };
        for path in image.config.volumes.unwrap_or_default().keys().filter(|path| !is_mounted(path)) {
            output::warning(&format!(
                "WARNING: the image of {name} has an anonymous volume at {path}, and each new task starts with a new \
                 one: mount a named volume there to keep its data."
            ));
        }
    }
    Ok(())
}
