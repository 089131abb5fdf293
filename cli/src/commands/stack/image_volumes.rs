//! Warns of anonymous volumes, also those that images declare, where a service does not keep them as Compose would.

use skep_model::MountKind;
use skep_rest::ImageInspect;

use super::deployed;
use crate::client::{Client, Query};
use crate::failure::Failure;
use crate::output;

/// Only images on this node can be looked at.
pub(crate) async fn warn_of_image_volumes(client: &Client, stack: &str) -> Result<(), Failure> {
    for (name, spec) in
        deployed::specs(client, stack).await?.into_iter().filter(|it| !it.1.keeps_anonymous_volumes())
    {
        let overlap = match spec.keeps_data() && !spec.mode.is_job() {
            true => {
                " One that it kept before it became start-first stays, and old and new tasks write to it at the same time."
            }
            false => "",
        };
        let container = spec.task.container;
        let path = format!("/images/{}/json", Query::segment(&container.image));
        let declared = client
            .get::<ImageInspect>(&path)
            .await
            .ok()
            .and_then(|image| image.config.volumes)
            .unwrap_or_default();
        let unnamed = container
            .mounts
            .iter()
            .filter(|it| matches!(&it.kind, MountKind::Volume(own) if own.name.is_empty()));
        let is_mounted = |path: &str| {
            container
                .mounts
                .iter()
                .any(|mount| mount.target.trim_end_matches('/') == path.trim_end_matches('/'))
        };
        for path in declared.keys().filter(|path| !is_mounted(path)).chain(unnamed.map(|it| &it.target)) {
            output::warning(&format!(
                "WARNING: service {name} has an anonymous volume at {path}, and each new task starts with a new \
                 one: mount a named volume there to keep its data.{overlap}"
            ));
        }
    }
    Ok(())
}
