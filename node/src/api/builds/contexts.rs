//! Gets the additional contexts of a build.

use std::collections::BTreeMap;
use std::io::Cursor;

use skep_api::{BuildKeys, HostError, HostErrorKind};
use skep_build::{BuildRequest, NamedContext};
use skep_image::UnpackedDirectory;
use skep_model::protocol::CONTEXT_PREFIX;
use tokio_util::io::{StreamReader, SyncIoBridge};

use crate::api::images::store::NodeImages;

const EMPTY_ARCHIVE: [u8; 1024] = [0; 1024];

/// Adds them to the request. Their files stay as long as the result does.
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
