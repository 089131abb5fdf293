//! The API's calls for images.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::TryStreamExt;
use skep_api::{Download, HostError, HostErrorKind, ImageHost, Upload};
use skep_engine::{EngineEvent, EngineEvents};
use skep_image::{Error, Image, ImageStore, Loaded, Removed, builtin};
use skep_macros::boxed_async;
use skep_model::{ImageReference, is_builtin_image};
use skep_node_base::images::needed::NeededImages;
use skep_node_base::state::local::LocalState;
use skep_rest::{DeletedImage, ImageInspect, ImageStep, ImageSummary};
use skep_runtime::Env;
use tokio_util::io::{StreamReader, SyncIoBridge};

use super::inspect;
use crate::api::download::download;
use crate::api::engine::{EngineAccess, image_code};

/// The image store of this node.
#[derive(Debug)]
pub(crate) struct NodeImages {
    pub(crate) env: Env,
    pub(crate) store: ImageStore,
    pub(crate) events: EngineEvents,
    pub(crate) engine: EngineAccess,
    pub(crate) state: Arc<LocalState>,
}

#[boxed_async]
impl ImageHost for NodeImages {
    async fn images(&self) -> Result<Vec<ImageSummary>, HostError> {
        let images = self.blocking(|images| Ok(images.list())).await?;
        let mut containers = BTreeMap::<String, i64>::new();
        for container in self.engine.running().iter().flat_map(|engine| engine.containers.store.all()) {
            *containers.entry(container.info.image_id.clone()).or_default() += 1;
        }
        Ok(inspect::summaries(&images, &containers))
    }

    async fn image(&self, reference: &str) -> Result<ImageInspect, HostError> {
        let reference = reference.to_owned();
        let found = self.blocking(move |images| {
            let image = find(images, &reference)?;
            let config = images.raw_config(&image.id)?;
            Ok((image, config))
        });
        let (image, config) = found.await?;
        Ok(inspect::inspected(&image, &config))
    }

    async fn image_tag(&self, source: &str, target: &str) -> Result<(), HostError> {
        let (source, target) =
            (source.to_owned(), target.parse::<ImageReference>().map_err(|error| refused(error.into()))?);
        let name = target.to_string();
        let tagged = self.blocking(move |images| {
            find(images, &source)?;
            images.tag(&source, &target)?;
            images.find(&target.to_string())
        });
        self.announce("tag", &tagged.await?.id.to_string(), Some(&name));
        Ok(())
    }

    async fn image_remove(&self, reference: &str, force: bool) -> Result<Vec<DeletedImage>, HostError> {
        let reference = reference.to_owned();
        let engine = self.engine.clone();
        let removed = self.blocking(move |images| {
            let image = images.find(&reference)?;
            Ok((image.id, images.remove_unused(&reference, force, |image| user(&engine, image))?))
        });
        let (id, removed) = removed.await?;
        Ok(self.reported(&id.to_string(), removed))
    }

    /// Removes those of these images that no container uses. An image that a service may need stays, unless a registry has
    /// it and the leader has said that this node need not keep it. If no manager answers, any image may be needed.
    async fn images_prune(&self, wanted: Vec<String>) -> Result<(Vec<DeletedImage>, u64), HostError> {
        let engine = self.engine.clone();
        let needed = NeededImages::ask(&self.state).await;
        let is_needed = move |image: &Image| needed.as_ref().is_none_or(|needed| !needed.may_prune(image));
        let in_use = move |image: &Image| user(&engine, image).is_some() || is_needed(image);
        let pruned = self.blocking(move |images| images.prune(&wanted, in_use)).await?;
        let mut deleted = Vec::new();
        let mut untagged = Vec::new();
        for removed in pruned.removed {
            // The names of an image come before the image itself.
            match &removed {
                Removed::Untagged(_) => untagged.push(removed),
                Removed::Deleted(id) => {
                    let id = id.to_string();
                    let all = std::mem::take(&mut untagged).into_iter().chain([removed]);
                    deleted.extend(self.reported(&id, all.collect()));
                }
            }
        }
        Ok((deleted, pruned.freed_bytes))
    }

    async fn image_history(&self, reference: &str) -> Result<Vec<ImageStep>, HostError> {
        let reference = reference.to_owned();
        let found = self.blocking(move |images| {
            let image = find(images, &reference)?;
            let steps = images.history(&image)?;
            Ok((image, steps))
        });
        let (image, steps) = found.await?;
        Ok(inspect::steps(&image, steps))
    }

    async fn image_save(&self, references: Vec<String>) -> Result<Download, HostError> {
        let names = references.clone();
        let saving = self.blocking(move |images| {
            if names.iter().any(|name| is_builtin_image(name)) {
                builtin::ensure(images)?;
            }
            images.save(&names)
        });
        let saving = saving.await?;
        for reference in &references {
            let reference = reference.clone();
            let image = self.blocking(move |images| images.find(&reference)).await;
            image.into_iter().for_each(|image| self.announce("save", &image.id.to_string(), None));
        }
        Ok(download(&self.env, "saving images", move |out| saving.write(out)))
    }

    async fn image_load(&self, archive: Upload) -> Result<Vec<String>, HostError> {
        let archive = Box::pin(StreamReader::new(archive.into_stream()));
        let loaded = self.receiving(move |images| images.load(SyncIoBridge::new(archive))).await?;
        let name =
            |image: Loaded| image.reference.map_or_else(|| image.id.to_string(), |name| name.to_string());
        let announced = |image: Loaded| {
            let (id, name) = (image.id.to_string(), name(image));
            self.announce("load", &id, Some(&name));
            name
        };
        Ok(loaded.into_iter().map(announced).collect())
    }

    async fn image_import(
        &self,
        archive: Upload,
        name: Option<&str>,
        changes: &[String],
    ) -> Result<String, HostError> {
        let reference =
            name.map(str::parse::<ImageReference>).transpose().map_err(|error| refused(error.into()))?;
        let named = reference.as_ref().map(ToString::to_string);
        let archive = Box::pin(StreamReader::new(archive.into_stream()));
        let changes = changes.to_vec();
        let imported = self
            .receiving(move |images| images.import(SyncIoBridge::new(archive), reference, &changes))
            .await?;
        self.announce("import", &imported.to_string(), named.as_deref());
        Ok(imported.to_string())
    }

    async fn files_import(&self, archive: Upload, stack: &str) -> Result<String, HostError> {
        let label = (skep_model::StackAccess::IMAGE_LABEL.to_owned(), stack.to_owned());
        let archive = Box::pin(StreamReader::new(archive.into_stream()));
        Ok(self
            .receiving(move |images| images.import_files(SyncIoBridge::new(archive), label))
            .await?
            .to_string())
    }
}

impl NodeImages {
    /// Announces an event of an image; `name` is the name that was used.
    pub(crate) fn announce(&self, action: &'static str, id: &str, name: Option<&str>) {
        let attributes = BTreeMap::from([("name".to_owned(), name.unwrap_or(id).to_owned())]);
        let at_ns = self.env.now().as_nanos();
        self.events.announce(EngineEvent { kind: "image", action, id: id.to_owned(), attributes, at_ns });
    }

    /// Reports the removed names and images as events, and converts them for the answer.
    fn reported(&self, id: &str, removed: Vec<Removed>) -> Vec<DeletedImage> {
        let line = |removed: Removed| match removed {
            Removed::Untagged(name) => {
                self.announce("untag", id, Some(&name));
                DeletedImage { untagged: Some(name), deleted: None }
            }
            Removed::Deleted(id) => {
                self.announce("delete", &id.to_string(), None);
                DeletedImage { untagged: None, deleted: Some(id.to_string()) }
            }
        };
        removed.into_iter().map(line).collect()
    }

    /// As [`Self::blocking`], for work that reads what a client sends, which may take any time.
    pub(crate) async fn receiving<T: Send + 'static>(
        &self,
        work: impl FnOnce(&ImageStore) -> Result<T, Error> + Send + 'static,
    ) -> Result<T, HostError> {
        let images = self.store.clone();
        let done = self.env.spawn_waiting("receiving", move || work(&images)).await;
        done.map_err(|lost| HostError::new(HostErrorKind::Unavailable, lost))?.map_err(refused)
    }

    pub(crate) async fn blocking<T: Send + 'static>(
        &self,
        work: impl FnOnce(&ImageStore) -> Result<T, Error> + Send + 'static,
    ) -> Result<T, HostError> {
        let images = self.store.clone();
        let done = self.env.spawn_blocking("images", move || work(&images)).await;
        done.map_err(|lost| HostError::new(HostErrorKind::Unavailable, lost))?.map_err(refused)
    }
}

/// The id of a container that uses the image, if any. The engine may have started a moment ago, with its first container.
fn user(engine: &EngineAccess, image: &Image) -> Option<String> {
    engine.running()?.containers.store.image_user(&image.id.to_string())
}

/// Finds an image. The built-in one always exists.
pub(crate) fn find(images: &ImageStore, reference: &str) -> Result<Image, Error> {
    if is_builtin_image(reference) {
        builtin::ensure(images)?;
    }
    images.find(reference)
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
    HostError::new(kind, &error).with_code(image_code(&error))
}
