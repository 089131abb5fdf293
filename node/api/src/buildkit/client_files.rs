//! Reads a Dockerfile, its rules for what to ignore, and further contexts from a client's directories.

use std::io::Read;

use futures::{StreamExt, TryStreamExt};
use skep_api_base::host::builds::BuildFile;
use skep_api_base::host::streams::Upload;
use skep_model::limits::DOCKERFILE_BYTES_MAX;
use tonic::Status;

use super::session::Session;
use super::transfer::Transfer;

const IGNORE: &str = ".dockerignore";

/// An additional context, without what its own rules exclude.
pub(super) async fn directory(session: &Session, name: &str) -> Result<Upload, Status> {
    let excluded = patterns(&read(session, name, IGNORE).await?.unwrap_or_default());
    Ok(Transfer::begin(session, name, ("exclude-patterns", &excluded)).await?.archive())
}

pub(super) async fn build_file(
    session: &Session,
    context: &Session,
    name: &str,
) -> Result<BuildFile, Status> {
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
pub(super) fn patterns(ignore: &[u8]) -> Vec<String> {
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
