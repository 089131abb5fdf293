//! Gets the files of a build from its client, and starts it.

use std::sync::Arc;

use skep_api_base::host::builds::{BuildEvents, BuildHost, ImageBuild};
use skep_api_base::host::streams::Upload;
use skep_api_base::uses;
use tonic::Status;

use super::client_files::{build_file, patterns};
use super::sessions::Sessions;
use super::transfer::Transfer;
use crate::resources::images::builders::check_builder;

uses! {
    /// What starts builds, with the files and secrets from clients' sessions.
    pub(crate) Builder { sessions: Sessions, builds: dyn BuildHost }
}

/// Where the files of a build are.
pub(crate) enum ContextSource {
    /// In directories of the client: the ids of the sessions with the context, and with the Dockerfile.
    Directories(String, String),
    /// In an archive that the client offers under this path.
    Offered(String),
    /// In the request's body.
    Body(Upload),
}

/// Starts a build that takes secrets and logins from the session with this id.
pub(crate) async fn start(
    builder: &Builder,
    session: &str,
    mut build: ImageBuild,
    source: ContextSource,
) -> Result<BuildEvents, Status> {
    check_builder(&builder.api).map_err(|refusal| Status::failed_precondition(refusal.message))?;
    let find = async |id: &str| builder.sessions.find(&builder.api.env, id).await;
    let session = find(session).await?;
    let context = match source {
        ContextSource::Directories(context, dockerfile) => {
            let context = find(&context).await?;
            let file = build_file(&find(&dockerfile).await?, &context, &build.dockerfile).await?;
            let excluded = patterns(&file.ignore);
            build.file = Some(file);
            Transfer::begin(&context, "context", ("exclude-patterns", &excluded)).await?.archive()
        }
        ContextSource::Offered(path) => session.upload(&path).await?,
        ContextSource::Body(archive) => archive,
    };
    build.keys = Some(Arc::new(session));
    builder.builds.image_build(build, context).await.map_err(|error| Status::unknown(error.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rules_lose_comments_and_leading_slashes() {
        let rules = "\u{feff}# all\r\n/node_modules \r\n\r\n! /keep/**\n/\n";
        assert_eq!(patterns(rules.as_bytes()), ["node_modules", "!keep/**"]);
        assert!(patterns(b"a\0\n\0").is_empty());
    }
}
