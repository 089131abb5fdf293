//! Gets the contexts of a build.

use std::collections::BTreeMap;
use std::io::{Cursor, Read};

use skep_api::{BuildKeys, HostError, HostErrorKind, ImageBuild};
use skep_build::{BuildRequest, NamedContext};
use skep_engine::{BuildContext, KeptContexts};
use skep_image::{ImageStore, UnpackedDirectory};
use skep_model::protocol::{CONTEXT_PREFIX, KEPT_CONTEXT_BYTES_MIN};
use tokio_util::io::{StreamReader, SyncIoBridge};

use crate::api::images::store::NodeImages;

const EMPTY_ARCHIVE: [u8; 1024] = [0; 1024];

/// Unpacks the main context, or the changes of a kept one. Also returns the id under which it is to be kept. Blocks.
pub(crate) fn unpack(
    store: &ImageStore,
    kept: Option<BuildContext>,
    build: &ImageBuild,
    archive: impl Read,
) -> Result<(BuildContext, Option<String>), skep_image::Error> {
    let mut counted = archive.take(u64::MAX);
    let directory = store.unpack_directory(&mut counted)?;
    let is_large = kept.is_some() || u64::MAX - counted.limit() >= KEPT_CONTEXT_BYTES_MIN;
    let id = build.keep_context.as_ref().filter(|_| is_large).map(|id| scoped(build, id));
    match kept {
        Some(kept) => {
            Ok((kept.changed(&directory).map_err(skep_image::Error::file("update the build context"))?, id))
        }
        None => Ok((BuildContext::new(directory), id)),
    }
}

/// The context whose changes the build has, if it has only those.
pub(crate) fn take_kept(kept: &KeptContexts, build: &ImageBuild) -> Result<Option<BuildContext>, HostError> {
    let Some(id) = &build.changed_context else { return Ok(None) };
    match kept.take(&scoped(build, id)) {
        None => Err(HostError::new(
            HostErrorKind::NotFound,
            "this node has not kept that build context: send all of it",
        )),
        found => Ok(found),
    }
}

/// Even with its id, nobody gets at the context of another stack.
fn scoped(build: &ImageBuild, id: &str) -> String {
    format!("{}\0{id}", build.confined.as_ref().map_or("", |access| &access.stack))
}

/// Adds the additional contexts to the request. Their files stay as long as the result does.
pub(crate) async fn add(
    images: &NodeImages,
    request: &mut BuildRequest,
    sources: BTreeMap<String, String>,
    client: Option<&dyn BuildKeys>,
) -> Result<Vec<UnpackedDirectory>, HostError> {
    let mut directories = Vec::new();
    for (name, source) in sources {
        let invalid = |reason: String| {
            HostError::new(HostErrorKind::Invalid, format!("build context {name}: {reason}"))
        };
        if let Some(image) = source.strip_prefix("docker-image://") {
            request.contexts.insert(name, NamedContext::Image(image.to_owned()));
            continue;
        }
        let directory = if let Some((directory, client)) = source.strip_prefix("local:").zip(client) {
            let archive = StreamReader::new(client.directory(directory).await.map_err(invalid)?);
            images.receiving(move |images| images.unpack_directory(SyncIoBridge::new(archive))).await?
        } else if source.strip_prefix(CONTEXT_PREFIX).is_some_and(|number| number.parse::<u32>().is_ok()) {
            let empty =
                images.receiving(|images| images.unpack_directory(Cursor::new(EMPTY_ARCHIVE))).await?;
            // Only a directory can replace one, so a link is refused.
            std::fs::rename(request.context.join(&source), empty.path())
                .map_err(|error| invalid(error.to_string()))?;
            empty
        } else {
            return Err(invalid("Skep supports directories and docker-image://NAME".into()));
        };
        request.contexts.insert(name, NamedContext::Directory(directory.path().to_owned()));
        directories.push(directory);
    }
    Ok(directories)
}
