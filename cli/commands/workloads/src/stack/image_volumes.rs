//! Warns of anonymous volumes, also those that images declare, where a service does not keep them as Compose would.

use skep_client::{Client, Failure, Query};
use skep_model::{ContainerSpec, MountKind, ServiceSpec, StackSpec};
use skep_rest::{ImageInspect, SwarmVolume};
use skep_terminal::output;

use super::deployed;

/// Only images on this node can be looked at.
pub(crate) async fn warn_of_image_volumes(client: &Client, stack: &str) -> Result<(), Failure> {
    for (name, spec) in deployed::specs(client, stack).await? {
        let Some(path) = image_path(&spec) else { continue };
        let declared = client.get::<ImageInspect>(&path).await.ok().and_then(|it| it.config.volumes);
        for path in anonymous(&spec.task.container, declared.unwrap_or_default().into_keys()) {
            output::warning(&format!(
                "WARNING: service {name} has an anonymous volume at {path}, and each new task starts with a new \
                 one: mount a named volume there to keep its data."
            ));
        }
    }
    Ok(())
}

/// The paths of the images that [`warn_of_image_volumes`] looks at.
pub(super) async fn reads(client: &Client, stack: &str) -> Result<Vec<String>, Failure> {
    if client.is_confined().await {
        return Ok(Vec::new());
    }
    Ok(deployed::specs(client, stack).await?.values().filter_map(image_path).collect())
}

/// None if the volumes that its image declares can give no cause for a warning.
fn image_path(spec: &ServiceSpec) -> Option<String> {
    (!spec.keeps_anonymous_volumes())
        .then(|| format!("/images/{}/json", Query::segment(&spec.task.container.image)))
}

/// For `skep up -V`. A written volume is data, which only a command of its own deletes.
pub(crate) async fn refuse_written_volumes(
    client: &Client,
    stack: &StackSpec,
    shared: &[String],
) -> Result<(), Failure> {
    let volumes: Vec<SwarmVolume> = client.get("/swarm/volumes").await?;
    for name in shared {
        if let Some(SwarmVolume { hostname, .. }) = volumes.iter().find(|volume| volume.name == *name) {
            output::warning(&format!(
                "WARNING: -V does not renew volume {name}, which volumes_from shares, so it hides the image's newer files. To \
                 delete it: skep down, and then skep volume rm --node {hostname} {name}"
            ));
        }
    }
    let mut anonymous = volumes.iter().filter(|it| !it.target.is_empty());
    match anonymous.find(|it| stack.services.iter().any(|spec| spec.name == it.service)) {
        Some(SwarmVolume { name, hostname, service, target, .. }) => Err(Failure::Invalid(format!(
            "{service} has written to its anonymous volume at {target}, so -V does not renew it. Nothing was changed.\nTo delete \
             that data: skep service rm {service}, and then skep volume rm --node {hostname} {name}"
        ))),
        None => Ok(()),
    }
}

/// The paths of a container's anonymous volumes, with those that its image declares.
fn anonymous(container: &ContainerSpec, declared: impl Iterator<Item = String>) -> Vec<String> {
    let unnamed = container
        .mounts
        .iter()
        .filter(|it| matches!(&it.kind, MountKind::Volume(own) if own.name.is_empty()));
    let unmounted =
        declared.filter(|path| !container.mounts.iter().any(|mount| is_same(&mount.target, path)));
    unmounted.chain(unnamed.map(|it| it.target.clone())).collect()
}

fn is_same(path: &str, other: &str) -> bool {
    path.trim_end_matches('/') == other.trim_end_matches('/')
}
