//! The API's calls for image archives: save, load and import.

use futures::TryStreamExt;
use skep_api::{Download, HostError, Upload};
use skep_image::{Loaded, builtin};
use skep_model::{ImageReference, is_builtin_image};
use tokio_util::io::{StreamReader, SyncIoBridge};

use super::store::{announce, blocking, receiving, refused};
use crate::api::download::download;
use crate::state::node::Node;

/// Writes images to one archive, which is created while it is being sent.
pub(crate) async fn save(node: &Node, references: Vec<String>) -> Result<Download, HostError> {
    let names = references.clone();
    let saving = blocking(node, move |images| {
        if names.iter().any(|name| is_builtin_image(name)) {
            builtin::ensure(images)?;
        }
        images.save(&names)
    });
    let saving = saving.await?;
    for reference in &references {
        let reference = reference.clone();
        let image = blocking(node, move |images| images.find(&reference)).await;
        image.into_iter().for_each(|image| announce(node, "save", &image.id.to_string(), None));
    }
    Ok(download(&node.env, "saving images", move |out| saving.write(out)))
}

/// Loads an archive of images.
pub(crate) async fn load(node: &Node, archive: Upload) -> Result<Vec<String>, HostError> {
    let archive = Box::pin(StreamReader::new(archive.into_stream()));
    let loaded = receiving(node, move |images| images.load(SyncIoBridge::new(archive))).await?;
    let name = |image: Loaded| image.reference.map_or_else(|| image.id.to_string(), |name| name.to_string());
    let announced = |image: Loaded| {
        let (id, name) = (image.id.to_string(), name(image));
        announce(node, "load", &id, Some(&name));
        name
    };
    Ok(loaded.into_iter().map(announced).collect())
}

/// Creates an image from a root file system.
pub(crate) async fn import(
    node: &Node,
    archive: Upload,
    name: Option<&str>,
    changes: &[String],
) -> Result<String, HostError> {
    let reference =
        name.map(str::parse::<ImageReference>).transpose().map_err(|error| refused(error.into()))?;
    let named = reference.as_ref().map(ToString::to_string);
    let archive = Box::pin(StreamReader::new(archive.into_stream()));
    let changes = changes.to_vec();
    let imported =
        receiving(node, move |images| images.import(SyncIoBridge::new(archive), reference, &changes)).await?;
    announce(node, "import", &imported.to_string(), named.as_deref());
    Ok(imported.to_string())
}

/// Creates the image for a project file. Its label keeps other stacks from using it.
pub(crate) async fn import_files(node: &Node, archive: Upload, stack: &str) -> Result<String, HostError> {
    let label = (skep_model::StackAccess::IMAGE_LABEL.to_owned(), stack.to_owned());
    let archive = Box::pin(StreamReader::new(archive.into_stream()));
    Ok(receiving(node, move |images| images.import_files(SyncIoBridge::new(archive), label))
        .await?
        .to_string())
}
