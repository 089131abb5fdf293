//! Finds out which images of services a restored swarm could not pull. A backup holds only their names.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::future::join_all;
use skep_client::{Client, Failure, Query};
use skep_model::{ImageReference, is_builtin_image};
use skep_rest::{DistributionInspect, ImageSummary, Service};
use skep_terminal::registry_login::logged_in;

/// How long registries may take to answer, all together.
const REGISTRY_WAIT: Duration = Duration::from_secs(10);

/// Where an image can be had.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ImageLocation {
    Registry,
    /// No registry has it, but this node does.
    ThisNode,
    /// No registry has it, but other nodes do.
    OtherNodes,
    /// No connected node has it, and no registry said that it does.
    Unknown,
}

/// The images of all services, each once.
#[derive(Debug)]
pub(super) struct ServiceImages(Vec<(String, ImageLocation)>);

impl ServiceImages {
    /// Asks the daemon. Registries are asked only about images that this node does not have.
    pub(super) async fn find(client: &Client) -> Result<Self, Failure> {
        let services: Vec<Service> = client.get("/services").await?;
        let own: Vec<ImageSummary> = client.get("/images/json").await?;
        let containers = services.into_iter().map(|service| service.spec.task_template.container_spec);
        let names = containers
            .flat_map(|it| it.project_files.into_iter().flatten().map(|file| file.image).chain([it.image]));
        let names: BTreeSet<String> = names.filter(|name| !is_builtin_image(name)).collect();
        let found = names.into_iter().map(async |name| {
            let place = match on_this_node(&name, &own) {
                Some(place) => place,
                None => elsewhere(client, &name).await.unwrap_or(ImageLocation::Unknown),
            };
            (name, place)
        });
        Ok(Self(join_all(found).await))
    }

    /// The names of those in one place, as the services have them.
    pub(super) fn named(&self, wanted: ImageLocation) -> Vec<&str> {
        self.0.iter().filter(|(_, place)| *place == wanted).map(|(name, _)| name.as_str()).collect()
    }

    /// Prints a warning with a list of those in one place, if there are any.
    pub(super) fn warn(&self, place: ImageLocation, text: &str) {
        let names = self.named(place);
        if !names.is_empty() {
            skep_terminal::output::warning(&format!("WARNING: {text}:\n  {}", names.join("\n  ")));
        }
    }
}

/// Where an image came from, if this node has it. Services name an image without a registry by its id.
fn on_this_node(name: &str, own: &[ImageSummary]) -> Option<ImageLocation> {
    if own.iter().any(|image| name.ends_with(&image.id)) {
        return Some(ImageLocation::ThisNode);
    }
    let wanted: ImageReference = name.parse().ok()?;
    let parsed =
        |names: &[String]| names.iter().filter_map(|name| name.parse().ok()).collect::<Vec<ImageReference>>();
    own.iter().find_map(|image| {
        let mut pulled = parsed(&image.repo_digests);
        pulled.retain(|known| known.repository() == wanted.repository() && known.digest() != Some(&image.id));
        let is_it = match wanted.digest() {
            Some(digest) => pulled.iter().any(|known| known.digest() == Some(digest)),
            None => parsed(&image.repo_tags).iter().any(|tag| tag.canonical() == wanted.canonical()),
        };
        is_it.then_some(if pulled.is_empty() { ImageLocation::ThisNode } else { ImageLocation::Registry })
    })
}

async fn elsewhere(client: &Client, name: &str) -> Option<ImageLocation> {
    let client = logged_in(client, name.parse::<ImageReference>().ok()?.domain()).ok()?;
    let path = format!("/distribution/{}/json", Query::segment(name));
    let found =
        tokio::time::timeout(REGISTRY_WAIT, client.get::<DistributionInspect>(&path)).await.ok()?.ok()?;
    // An image that only nodes have has no manifest.
    Some(if found.descriptor.size == 0 { ImageLocation::OtherNodes } else { ImageLocation::Registry })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn built_images_are_distinguished_from_pulled_ones() {
        let digest = |digit: &str| format!("sha256:{}", digit.repeat(64));
        let image = |id: &str, tag: &str, repo_digests| ImageSummary {
            id: digest(id),
            repo_tags: vec![tag.to_owned()],
            repo_digests,
            ..ImageSummary::default()
        };
        let own = [
            image("1", "app-web:latest", vec![format!("app-web@{}", digest("1"))]),
            image("2", "nginx:1", vec![format!("nginx@{}", digest("3"))]),
        ];
        for (name, place) in [
            (format!("app-web:old@{}", digest("1")), Some(ImageLocation::ThisNode)),
            ("app-web".to_owned(), Some(ImageLocation::ThisNode)),
            (format!("nginx:1@{}", digest("3")), Some(ImageLocation::Registry)),
            ("nginx:1".to_owned(), Some(ImageLocation::Registry)),
            (format!("app-web:latest@{}", digest("4")), None),
        ] {
            assert_eq!(on_this_node(&name, &own), place, "{name}");
        }
    }
}
