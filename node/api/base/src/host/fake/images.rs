//! What the fake node answers about images, registries and builds.

use bytes::Bytes;
use futures::{StreamExt, stream};
use skep_macros::boxed_async;
use skep_rest::{
    AuthConfig, DeletedImage, DistributionInspect, ImageInspect, ImageStep, ImageSummary, LoginAnswer,
    TransferLine,
};

use super::node::{FakeHost, missing, read};
use crate::host::builds::{BuildEvent, BuildEvents, BuildHost, ImageBuild};
use crate::host::containers::ContainerHost;
use crate::host::error::{HostError, HostErrorKind};
use crate::host::images::ImageHost;
use crate::host::registries::{ImageOrigin, ImagePull, ImagePush, RegistryHost, TransferLines};
use crate::host::streams::{Download, Upload};

#[boxed_async]
impl ImageHost for FakeHost {
    async fn images(&self) -> Result<Vec<ImageSummary>, HostError> {
        Ok(self.node().images.clone())
    }

    async fn image(&self, reference: &str) -> Result<ImageInspect, HostError> {
        let found = self.image_named(reference)?;
        Ok(ImageInspect { id: found.id, repo_tags: found.repo_tags, ..ImageInspect::default() })
    }

    async fn image_tag(&self, source: &str, target: &str) -> Result<(), HostError> {
        let found = self.image_named(source)?;
        let mut node = self.node();
        let image = node.images.iter_mut().find(|image| image.id == found.id);
        image.into_iter().for_each(|image| image.repo_tags.push(target.to_owned()));
        Ok(())
    }

    async fn image_remove(&self, reference: &str, force: bool) -> Result<Vec<DeletedImage>, HostError> {
        let found = self.image_named(reference)?;
        if !force && self.containers().iter().any(|container| container.image_id == found.id) {
            return Err(HostError::new(HostErrorKind::Conflict, "a container uses the image"));
        }
        self.node().images.retain(|image| image.id != found.id);
        Ok(vec![DeletedImage { untagged: Some(reference.to_owned()), deleted: None }])
    }

    async fn images_prune(&self, wanted: Vec<String>) -> Result<(Vec<DeletedImage>, u64), HostError> {
        let mut node = self.node();
        let (gone, left) =
            std::mem::take(&mut node.images).into_iter().partition(|image| wanted.contains(&image.id));
        node.images = left;
        let freed = gone.iter().map(|image: &ImageSummary| image.size).sum();
        let deleted = gone.into_iter().map(|image| DeletedImage { untagged: None, deleted: Some(image.id) });
        Ok((deleted.collect(), freed))
    }

    async fn image_history(&self, reference: &str) -> Result<Vec<ImageStep>, HostError> {
        let found = self.image_named(reference)?;
        Ok(vec![ImageStep { id: found.id, created_by: "made".into(), ..ImageStep::default() }])
    }

    async fn image_save(&self, references: Vec<String>) -> Result<Download, HostError> {
        references.iter().try_for_each(|reference| self.image_named(reference).map(drop))?;
        Ok(stream::iter([Ok(Bytes::from(references.join(" ")))]).boxed())
    }

    async fn image_load(&self, archive: Upload) -> Result<Vec<String>, HostError> {
        let text = String::from_utf8(read(archive).await?);
        let text = text.map_err(|error| HostError::new(HostErrorKind::Invalid, error))?;
        Ok(text.split_whitespace().map(str::to_owned).collect())
    }

    async fn image_import(
        &self,
        archive: Upload,
        name: Option<&str>,
        changes: &[String],
    ) -> Result<String, HostError> {
        let bytes = read(archive).await?.len();
        Ok(format!("sha256:{bytes}-{}-{}", name.unwrap_or("none"), changes.join("+")))
    }

    async fn files_import(&self, archive: Upload, stack: &str) -> Result<String, HostError> {
        self.image_import(archive, Some(stack), &[]).await
    }
}

#[boxed_async]
impl RegistryHost for FakeHost {
    async fn image_pull(&self, pull: ImagePull) -> Result<TransferLines, HostError> {
        let user = pull.login.map(|login| login.username).unwrap_or_default();
        let said = TransferLine::status("", format!("{} {} {user}", pull.image, pull.all_tags));
        Ok(stream::iter([said]).boxed())
    }

    async fn image_push(&self, push: ImagePush) -> Result<TransferLines, HostError> {
        self.image_named(&push.image)?;
        Ok(stream::iter([TransferLine::status("", format!("{} {}", push.image, push.all_tags))]).boxed())
    }

    async fn distribution(
        &self,
        image: &str,
        _login: Option<AuthConfig>,
    ) -> Result<DistributionInspect, HostError> {
        Err(missing(format!("{image} is in no registry")))
    }

    async fn registry_login(&self, login: AuthConfig) -> Result<LoginAnswer, HostError> {
        match login.password.as_str() {
            "right" => Ok(LoginAnswer { status: "Login Succeeded".into(), ..LoginAnswer::default() }),
            _ => Err(HostError::new(HostErrorKind::Unauthorized, "wrong password")),
        }
    }

    /// Registries have every image whose name has no `-`. The others were built for the stack before it.
    async fn check_digest(&self, _image: &str, _login: Option<AuthConfig>) -> Result<(), HostError> {
        Ok(())
    }

    async fn image_origin(&self, image: &str, _login: Option<AuthConfig>) -> ImageOrigin {
        image.split_once('-').map_or(ImageOrigin::Public, |(stack, _)| ImageOrigin::Stack(stack.into()))
    }
}

#[boxed_async]
impl BuildHost for FakeHost {
    async fn image_build(&self, build: ImageBuild, context: Upload) -> Result<BuildEvents, HostError> {
        let said = format!("{} {} {}", build.names.join("+"), build.dockerfile, read(context).await?.len());
        Ok(stream::iter([BuildEvent::Warning(said), BuildEvent::Built("sha256:1".into())]).boxed())
    }

    async fn builds_prune(&self) -> Result<(Vec<String>, u64), HostError> {
        Ok((vec!["layers".into()], 7))
    }
}
