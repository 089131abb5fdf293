//! Replaces image tags with digests before a spec is sent, so that all nodes run the same image, also later.

use std::collections::BTreeMap;

use skep_client::{Client, Failure, Query};
use skep_model::{ImageReference, Platform, ServiceSpec, is_builtin_image};
use skep_rest::DistributionInspect;
use skep_terminal::output;
use skep_terminal::registry_login::logged_in;

/// Resolves image tags with their registries, each image once.
#[derive(Debug)]
pub struct Pins<'a> {
    client: &'a Client,
    known: BTreeMap<String, Resolved>,
    /// The ids of the images that this command has built, by their canonical names.
    built: BTreeMap<String, String>,
    /// Those of them that the daemon does not know by name.
    planned: BTreeMap<String, Pin>,
}

/// The answer for one name.
#[derive(Debug)]
enum Resolved {
    Pinned(Pin),
    /// It has a digest already, or no registry can have it.
    AsItIs,
    /// Why the registry did not tell.
    Unknown(String),
}

/// What an image's tag resolves to.
#[derive(Clone, Debug)]
struct Pin {
    /// The image's name with its digest.
    image: String,
    /// The platforms that the image supports.
    platforms: Vec<Platform>,
    /// False for an image that was built or loaded, and that only nodes have.
    is_from_registry: bool,
}

impl<'a> Pins<'a> {
    pub fn new(client: &'a Client) -> Self {
        Self { client, known: BTreeMap::new(), built: BTreeMap::new(), planned: BTreeMap::new() }
    }

    /// Makes these names stand for this image, even if another build takes them meanwhile.
    pub(crate) fn add_built(&mut self, names: &[String], id: &str) {
        let names = names.iter().filter_map(|name| name.parse::<ImageReference>().ok());
        self.built.extend(names.map(|name| (name.canonical(), id.to_owned())));
    }

    /// Whether this command has built the image of this name.
    pub(crate) fn is_built(&self, name: &str) -> bool {
        name.parse::<ImageReference>().is_ok_and(|image| self.built.contains_key(&image.canonical()))
    }

    /// Whether a registry has given this name its digest, and not this command's build.
    pub(crate) fn is_from_registry(&self, name: &str) -> bool {
        let is_pinned = matches!(self.known.get(name), Some(Resolved::Pinned(pin)) if pin.is_from_registry);
        is_pinned && !self.is_built(name)
    }

    /// Why no digest was found for this name, if that has failed.
    pub(crate) fn failure(&self, name: &str) -> Option<&str> {
        match self.known.get(name)? {
            Resolved::Unknown(reason) => Some(reason),
            Resolved::Pinned(_) | Resolved::AsItIs => None,
        }
    }

    /// Like [`Self::add_built`], for an image that a plan has built, which did not get the names.
    pub(crate) async fn add_planned(&mut self, names: &[String], id: &str) {
        self.add_built(names, id);
        for image in names.iter().filter_map(|name| name.parse::<ImageReference>().ok()) {
            let by_id = format!("{image}@{id}");
            let path = lookup_path(&by_id);
            // If it has been pushed, the registry is asked for its name, as in a deployment.
            if let Ok(found) = self.client.get(&path).await {
                self.planned.insert(
                    image.canonical(),
                    Pin { image: by_id, platforms: platforms(found), is_from_registry: false },
                );
            }
        }
    }

    /// Adds the digest to the spec's image and the image's platforms to the spec. An image that no registry has
    /// gets its id as the digest; nodes send it to each other. Returns false if the registry does not answer,
    /// which only gives a warning. The spec then keeps the digest of its `current` image, if that has the same tag: a node
    /// may have an older image under the tag alone.
    ///
    /// # Errors
    /// If the user's login cannot be read.
    pub async fn pin(&mut self, spec: &mut ServiceSpec, current: Option<&str>) -> Result<bool, Failure> {
        let name = spec.task.container.image.clone();
        let is_first = !self.known.contains_key(&name);
        if is_first {
            let resolved = self.ask(&name).await?;
            self.known.insert(name.clone(), resolved);
        }
        match (self.known.get(&name), current.filter(|current| ImageReference::is_pin_of(current, &name))) {
            (Some(Resolved::Pinned(pin)), _) => {
                spec.task.container.image.clone_from(&pin.image);
                spec.task.placement.platforms.clone_from(&pin.platforms);
                return Ok(true);
            }
            (Some(Resolved::Unknown(reason)), Some(current)) => {
                current.clone_into(&mut spec.task.container.image);
                output::warning(&format!(
                    "WARNING: cannot pin {name} to a digest, so {} keeps its current image, even if the tag has moved: {reason}",
                    spec.name
                ));
            }
            (Some(Resolved::Unknown(reason)), None) if is_first => output::warning(&format!(
                "WARNING: cannot pin {name} to a digest, so nodes may run different versions of it: {reason}"
            )),
            _ => {}
        }
        Ok(false)
    }

    async fn ask(&self, name: &str) -> Result<Resolved, Failure> {
        let Some(image) = needs_lookup(name) else { return Ok(Resolved::AsItIs) };
        if let Some(pin) = self.planned.get(&image.canonical()) {
            return Ok(Resolved::Pinned(pin.clone()));
        }
        let path = lookup_path(name);
        match logged_in(self.client, image.domain())?.get::<DistributionInspect>(&path).await {
            Ok(found) => {
                // An image that has been pushed has a manifest, by whose digest nodes pull it.
                let is_from_registry = found.descriptor.size != 0;
                let built = self.built.get(&image.canonical()).filter(|_| !is_from_registry);
                let image = format!("{image}@{}", built.unwrap_or(&found.descriptor.digest));
                Ok(Resolved::Pinned(Pin { image, platforms: platforms(found), is_from_registry }))
            }
            Err(Failure::Daemon { message, .. }) => Ok(Resolved::Unknown(message)),
            Err(failure) => Err(failure),
        }
    }
}

/// None if the name has a digest already, or no registry can have it. The daemon refuses an invalid name and says why.
pub(crate) fn needs_lookup(name: &str) -> Option<ImageReference> {
    name.parse::<ImageReference>().ok().filter(|image| image.digest().is_none() && !is_builtin_image(name))
}

pub(crate) fn lookup_path(name: &str) -> String {
    format!("/distribution/{}/json", Query::segment(name))
}

fn platforms(found: DistributionInspect) -> Vec<Platform> {
    let platforms = found.platforms.into_iter().filter(|platform| !platform.architecture.is_empty());
    platforms.map(|platform| Platform { architecture: platform.architecture, os: platform.os }).collect()
}
