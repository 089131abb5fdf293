//! Keeps the build of somebody without all rights within its stack.

use std::io::Read;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use skep_api::{BuildKeys, RegistryHost};
use skep_build::{
    Base, BuildError, BuildHost, Download, LayerId, Network, NewImage, RunRequest, StepOutput, View,
};
use skep_engine::BuildMachine;
use skep_macros::boxed_async;
use skep_model::{Grant, GrantKind, ImageName, StackAccess};

use crate::api::registries::calls::NodeRegistries;

/// A machine without the host's network, other stacks' images, or their caches.
pub(crate) struct ConfinedBuild<'m> {
    pub(crate) machine: &'m BuildMachine,
    pub(crate) access: StackAccess,
    /// What its services run. An admin may have built that.
    pub(crate) stack_images: Vec<String>,
    pub(crate) registries: Arc<NodeRegistries>,
    pub(crate) keys: Option<Arc<dyn BuildKeys>>,
}

impl ConfinedBuild<'_> {
    fn need(&self, what: &str, grant: &Grant) -> Result<(), BuildError> {
        let stack = &self.access.stack;
        match self.access.allows(grant) {
            true => Ok(()),
            false => Err(BuildError::Refused(format!(
                "permission denied: {what}. An admin for all stacks can allow it: skep stack allow {stack} {grant}"
            ))),
        }
    }

    /// The image of one of the stack's services, if that is what this name stands for.
    fn as_deployed(&self, name: &str) -> Option<&String> {
        let built = self.registries.images.store.find(name).ok().filter(|image| image.is_local())?;
        let id = built.id.to_string();
        self.stack_images.iter().find(|image| ImageName::split(image).digest == Some(&id))
    }

    /// A step's key leaves out secrets, so another stack's result may hold what this one must not read.
    fn own(&self, key: &str) -> String {
        format!("{}\0{key}", self.access.stack)
    }
}

#[boxed_async]
impl BuildHost for ConfinedBuild<'_> {
    async fn base(&self, written: &str, fresh: bool, output: &StepOutput<'_>) -> Result<Base, BuildError> {
        let name = self.machine.base_name(written);
        if let Some(pinned) = self.as_deployed(name) {
            return self.machine.deployed_image(pinned).await.ok_or_else(|| {
                BuildError::Refused(format!("the image {name} is incomplete on this node: build it again"))
            });
        }
        let grant = Grant::new(GrantKind::Image, name);
        // A digest may be the id of any image, so a grant alone is not enough for it.
        if !self.access.allows(&grant) || ImageName::split(name).digest.is_some() {
            let login = match &self.keys {
                Some(keys) => {
                    keys.login(ImageName::split(name).full_registry()).await.filter(|it| !it.is_empty())
                }
                None => None,
            };
            if !self.registries.image_origin(name, login.clone()).await.is_open_to(&self.access.stack) {
                self.need(
                    &format!(
                        "image {name} was not built for the stack, and its registry does not give it to you: if it is \
                         private, run skep login"
                    ),
                    &grant,
                )?;
                let checked = self.registries.check_digest(name, login).await;
                checked
                    .map_err(|error| BuildError::Refused(format!("permission denied: {}", error.message)))?;
            }
        }
        self.machine.base(written, fresh, output).await
    }

    async fn view(&self, layers: &[LayerId]) -> Result<Box<dyn View>, BuildError> {
        self.machine.view(layers).await
    }

    async fn run(
        &self,
        layers: &[LayerId],
        command: RunRequest,
        output: &StepOutput<'_>,
    ) -> Result<Option<LayerId>, BuildError> {
        if !matches!(command.network, Network::Default | Network::None) {
            self.need("the build uses the host's network", &Grant::new(GrantKind::Setting, "build.network"))?;
        }
        if let Some(network) = &self.machine.network {
            self.need(
                &format!("the build uses the network {network}"),
                &Grant::new(GrantKind::Setting, "build.network"),
            )?;
        }
        self.machine.run(layers, command, output).await
    }

    async fn download(
        &self,
        url: &str,
        etag: Option<&str>,
        to: &Path,
        output: &StepOutput<'_>,
    ) -> Result<Option<Download>, BuildError> {
        let what = "ADD downloads through the host's network; download in a RUN step instead";
        self.need(what, &Grant::new(GrantKind::Setting, "build.network"))?;
        self.machine.download(url, etag, to, output).await
    }

    async fn store(&self, archive: Box<dyn Read + Send>) -> Result<LayerId, BuildError> {
        self.machine.store(archive).await
    }

    async fn has(&self, layers: &[LayerId]) -> bool {
        self.machine.has(layers).await
    }

    async fn finish(&self, image: NewImage, names: &[String]) -> Result<String, BuildError> {
        self.machine.finish(image, names).await
    }

    fn remembered(&self, key: &str) -> Option<String> {
        self.machine.remembered(&self.own(key))
    }

    fn remember(&self, key: &str, value: &str, about: Option<&LayerId>) {
        self.machine.remember(&self.own(key), value, about);
    }

    fn scratch(&self) -> PathBuf {
        self.machine.scratch()
    }

    fn cache_directory(&self, id: &str) -> PathBuf {
        self.machine.cache_directory(&self.own(id))
    }
}
