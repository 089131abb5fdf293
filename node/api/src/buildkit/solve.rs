//! Gets the files of a build from its client, and starts it.

use std::io::Read;
use std::sync::Arc;

use futures::{StreamExt, TryStreamExt};
use skep_model::limits::DOCKERFILE_BYTES_MAX;
use tonic::Status;

use super::session::Session;
use super::transfer::Transfer;
use crate::context::api::Api;
use crate::host::builds::{BuildEvents, BuildFile, ImageBuild};
use crate::host::traits::Upload;

const IGNORE: &str = ".dockerignore";

/// Where the files of a build are.
pub(crate) enum Source {
    /// In directories of the client: the ids of the sessions with the context, and with the Dockerfile.
    Directories(String, String),
    /// In an archive that the client offers under this path.
    Offered(String),
    /// In the request's body.
    Body(Upload),
}

/// Starts a build that takes secrets and logins from the session with this id.
pub(crate) async fn start(
    api: &Api,
    session: &str,
    mut build: ImageBuild,
    source: Source,
) -> Result<BuildEvents, Status> {
    let find = async |id: &str| api.sessions.find(&api.env, id).await;
    let session = find(session).await?;
    let context = match source {
        Source::Directories(context, dockerfile) => {
            let context = find(&context).await?;
            let file = build_file(&find(&dockerfile).await?, &context, &build.dockerfile).await?;
            let excluded = patterns(&file.ignore);
            build.file = Some(file);
            Transfer::begin(&context, "context", ("exclude-patterns", &excluded)).await?.archive()
        }
        Source::Offered(path) => session.upload(&path).await?,
        Source::Body(archive) => archive,
    };
    build.keys = Some(Arc::new(session));
    api.host.image_build(build, context).await.map_err(|error| Status::unknown(error.to_string()))
}

/// An additional context, without what its own rules exclude.
pub(super) async fn directory(session: &Session, name: &str) -> Result<Upload, Status> {
    let excluded = patterns(&read(session, name, IGNORE).await?.unwrap_or_default());
    Ok(Transfer::begin(session, name, ("exclude-patterns", &excluded)).await?.archive())
}

async fn build_file(session: &Session, context: &Session, name: &str) -> Result<BuildFile, Status> {
    let missing = || Status::not_found(format!("there is no Dockerfile named {name}"));
    let dockerfile = read(session, "dockerfile", name).await?.ok_or_else(missing)?;
    let ignore = match read(session, "dockerfile", &format!("{name}{IGNORE}")).await? {
        Some(own) => own,
        None => read(context, "context", IGNORE).await?.unwrap_or_default(),
    };
    Ok(BuildFile { dockerfile, ignore })
}

/// One small file of a directory. If it is a link, the client sends the file that it leads to as well.
async fn read(session: &Session, directory: &str, name: &str) -> Result<Option<Vec<u8>>, Status> {
    let failed = |error: std::io::Error| Status::aborted(format!("cannot read {name}: {error}"));
    let transfer = Transfer::begin(session, directory, ("followpaths", &[name.to_owned()])).await?;
    let (mut pieces, mut archive) = (transfer.archive().fuse(), Vec::new());
    while let Some(piece) = pieces.try_next().await.map_err(failed)? {
        archive.extend(piece);
        if archive.len() > 2 * DOCKERFILE_BYTES_MAX {
            let limit = DOCKERFILE_BYTES_MAX >> 20;
            return Err(Status::invalid_argument(format!("{name} has more than the limit of {limit} MiB")));
        }
    }
    let mut archive = tar::Archive::new(&archive[..]);
    let mut entries = archive.entries().map_err(failed)?.flatten();
    let Some(mut file) = entries.find(|entry| entry.header().entry_type().is_file()) else { return Ok(None) };
    let mut content = Vec::new();
    file.read_to_end(&mut content).map_err(failed)?;
    Ok(Some(content))
}

/// The rules as the client wants them, so that it does not even open what they exclude. The builder applies them again,
/// which covers the files that are not passed on: those in another encoding, and very long ones.
fn patterns(ignore: &[u8]) -> Vec<String> {
    const RULES_MAX: usize = 4_096;
    let text = str::from_utf8(ignore).ok().filter(|text| !text.contains('\0')).unwrap_or_default();
    let lines = text.trim_start_matches('\u{feff}').split(['\n', '\r']).filter(|line| !line.starts_with('#'));
    let rule = |line: &str| {
        let (sign, path) = line.trim().strip_prefix('!').map_or(("", line), |path| ("!", path));
        Some(path.trim().trim_start_matches('/'))
            .filter(|path| !path.is_empty())
            .map(|path| format!("{sign}{path}"))
    };
    Some(lines.filter_map(rule).collect::<Vec<_>>()).filter(|all| all.len() <= RULES_MAX).unwrap_or_default()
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
